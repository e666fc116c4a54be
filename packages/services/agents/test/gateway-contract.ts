/** @file The cases that must hold for both the in-process gateway and gateways on NATS. */
import { codes, fromUtf8, LIMITS, type HyperSyncError } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { openGateway, type AgentGateway, type AgentMessage, type GatewayOptions } from '../src/index.ts';

const PATIENT = { timeout: 20_000 };
export const ignore = (): void => {};
const never = (): Promise<never> => new Promise(ignore);
export const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
export const codeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    (error: HyperSyncError) => error.code,
  );

/** Two gateways of one registry, which in process are the same object, and the errors that they reported. */
type Pair = { a: AgentGateway; b: AgentGateway; errors: HyperSyncError[] };

export async function open(options: GatewayOptions): Promise<Pair> {
  const errors: HyperSyncError[] = [];
  const settings = { ...options, timeoutMs: 20_000, onError: (error: HyperSyncError) => errors.push(error) };
  const a = await openGateway(settings);
  const b = options.nats === undefined ? a : await openGateway(settings);
  onTestFinished(async () => {
    await Promise.all([a.close(), b.close()]);
  });
  return { a, b, errors };
}

function registryContract(pair: () => Promise<Pair>): void {
  it('registers, looks up and unregisters an agent', async () => {
    const { a, b } = await pair();
    await a.register({ id: 'eu/w.1', capabilities: ['y', 'x', 'y'], groups: ['g'] }, ignore);
    const agent = { id: 'eu/w.1', capabilities: ['x', 'y'], groups: ['g'], gateway: a.id, presence: 'online' };
    expect([await b.lookup('eu/w.1'), await b.lookup('eu/w')]).toEqual([agent, null]);
    expect([await a.unregister('eu/w.1'), await a.unregister('eu/w.1')]).toEqual([true, false]);
    expect(await b.lookup('eu/w.1')).toBeNull();
    expect((await b.find({ capability: 'x' })).agents).toEqual([]);
    expect(await b.publish('g', '')).toMatchObject({ delivered: 0 });
  });

  it('gives each contested ID to exactly one registration', async () => {
    const { a, b } = await pair();
    for (const i of range(10)) {
      const claims = await Promise.all([a, b, a].map((one, n) => codeOf(one.register({ id: `w${i}` }, () => `${n}`))));
      expect(claims.toSorted()).toEqual([codes.agentIdTaken, codes.agentIdTaken, 'ok']);
      expect(fromUtf8(await b.request(`w${i}`, ''))).toBe(`${claims.indexOf('ok')}`);
    }
  });

  it('pages through a capability without gaps or repeats while agents leave', async () => {
    const { a, b } = await pair();
    const homeOf = (id: string): AgentGateway => (id.endsWith('0') ? a : b);
    const specs = range(600).map((i) => ({ id: `w${i}`, capabilities: [i % 3 === 0 ? 'rare' : 'common'] }));
    await Promise.all(specs.map((spec) => homeOf(spec.id).register(spec, ignore)));
    expect((await a.find()).agents).toHaveLength(100);
    const seen: string[] = [];
    for (let after: string | undefined, pages = 0; pages === 0 || after !== undefined; pages++) {
      const page = await b.find({ capability: 'common', limit: 40, after });
      expect(page.agents).toHaveLength(40);
      seen.push(...page.agents.map(({ id }) => id));
      after = page.next ?? undefined;
      await homeOf(seen.at(-1)!).unregister(seen.at(-1)!);
    }
    expect(seen.toSorted()).toEqual(
      specs
        .filter((_, i) => i % 3 !== 0)
        .map(({ id }) => id)
        .toSorted(),
    );
  });

  it('refuses wildcards, protocol text and excess input, and changes nothing', async () => {
    const { a } = await pair();
    for (const name of ['', '*', '>', 'a.*', 'a.>', 'a b', 'a\r\nPUB x 0', 'a\n', '$JS.API', 'é', 'a'.repeat(129)]) {
      const specs = [{ id: name }, { id: 'w', capabilities: [name] }, { id: 'w', groups: [name] }];
      const calls = [
        ...specs.map((spec) => a.register(spec, ignore)),
        a.lookup(name),
        a.unregister(name),
        a.find({ capability: name }),
        a.find({ after: name }),
        a.send(name, ''),
        a.request(name, ''),
        a.publish(name, ''),
        a.send('w', '', { from: name }),
      ];
      expect(new Set(await Promise.all(calls.map(codeOf)))).toEqual(new Set([codes.agentNameInvalid]));
    }
    expect(await codeOf(a.register({ id: 'w', groups: range(17).map(String) }, ignore))).toBe(codes.limitExceeded);
    expect(await codeOf(a.send('w', new Uint8Array(LIMITS.agentPayloadBytes + 1)))).toBe(codes.limitExceeded);
    expect(await codeOf(a.find({ limit: 0 }))).toBe(codes.invalidUsage);
    expect(await a.find()).toEqual({ agents: [], next: null, unreachable: [] });
  });
}

function messageContract(pair: () => Promise<Pair>): void {
  it('handles direct messages once each, in order and one at a time', async () => {
    const { a, b } = await pair();
    const steps: string[] = [];
    await a.register({ id: 'w' }, async ({ payload, from }) => {
      steps.push(`${from} ${payload[0]}`);
      await new Promise(setImmediate);
      steps.push('done');
    });
    const reused = new Uint8Array(8000);
    await Promise.all(range(250).map((i) => b.send('w', reused.fill(i), { from: 'me' })));
    await expect.poll(() => steps, PATIENT).toEqual(range(250).flatMap((i) => [`me ${i}`, 'done']));
    expect(await codeOf(b.send('nobody', ''))).toBe(codes.agentUnknown);
  });

  it('follows an agent that registers again, in order', async () => {
    const { a, b } = await pair();
    await a.register({ id: 'w' }, ignore);
    await b.send('w', 'old');
    await a.unregister('w');
    const received: number[] = [];
    await b.register({ id: 'w' }, ({ payload }) => void received.push(payload[0]!));
    await Promise.all(range(100).map((i) => b.send('w', new Uint8Array(20_000).fill(i))));
    await expect.poll(() => received, PATIENT).toEqual(range(100));
  });

  it('sends group messages to each member in order, and to no other agent', async () => {
    const { a, b } = await pair();
    const received: Record<string, string[]> = {};
    const handler = ({ to, group, payload }: AgentMessage) =>
      (received[to] ??= []).push(`${group}${fromUtf8(payload)}`);
    await a.register({ id: 'x', groups: ['g'] }, handler);
    await b.register({ id: 'y', groups: ['g', 'h'] }, handler);
    await b.register({ id: 'z', groups: ['g.1'] }, handler);
    const receipts = await Promise.all(range(50).map((i) => a.publish('g', `${i}`)));
    expect(receipts).toEqual(range(50).map(() => ({ delivered: 2, dropped: 0, unreachable: [] })));
    const all = range(50).map((i) => `g${i}`);
    await expect.poll(() => received, PATIENT).toEqual({ x: all, y: all });
  });

  it('reports replies, failed handlers and timeouts', async () => {
    const { a, b, errors } = await pair();
    await a.register({ id: 'echo' }, ({ payload }) => payload);
    await a.register({ id: 'broken' }, () => Promise.reject(new Error('no disk')));
    await a.register({ id: 'verbose' }, () => new Uint8Array(LIMITS.agentPayloadBytes + 1));
    await a.register({ id: 'stuck' }, never);
    const replies = await Promise.all(range(20).map((i) => b.request('echo', `${i}`.padEnd(LIMITS.agentPayloadBytes))));
    expect(replies.map((reply) => Number(fromUtf8(reply)))).toEqual(range(20));
    await expect(b.request('broken', '')).rejects.toThrow('Agent "broken" failed: no disk');
    expect(await codeOf(b.request('verbose', ''))).toBe(codes.agentHandlerFailed);
    expect(await codeOf(b.request('stuck', '', { timeoutMs: 50 }))).toBe(codes.agentOutcomeUnknown);
    await b.send('broken', '');
    await expect.poll(() => errors, PATIENT).toMatchObject([{ code: codes.agentHandlerFailed }]);
    const waiting = codeOf(b.request('stuck', ''));
    await b.close();
    expect([await waiting, await codeOf(b.lookup('echo'))]).toEqual([codes.gatewayClosed, codes.gatewayClosed]);
  });
}

function backpressureContract(pair: () => Promise<Pair>): void {
  it('refuses messages for a full mailbox, serves other agents and recovers', async () => {
    const { a, b } = await pair();
    const gate = Promise.withResolvers<void>();
    let handled = 0;
    await a.register({ id: 'slow', groups: ['g'] }, () =>
      gate.promise.then(() => {
        handled++;
      }),
    );
    await a.register({ id: 'fast', groups: ['g'] }, ignore);
    const results = await Promise.all(range(1100).map(() => codeOf(b.send('slow', ''))));
    expect(results).toEqual(range(1100).map((i) => (i < LIMITS.agentMailboxMessages ? 'ok' : codes.agentQueueFull)));
    expect(await b.publish('g', '')).toEqual({ delivered: 1, dropped: 1, unreachable: [] });
    gate.resolve();
    await expect.poll(() => handled, PATIENT).toBe(LIMITS.agentMailboxMessages);
    await b.request('slow', '');
    expect(handled).toBe(LIMITS.agentMailboxMessages + 1);
  });

  it('bounds the bytes in all mailboxes of a gateway', async () => {
    const { a, b } = await pair();
    await Promise.all(range(300).map((i) => a.register({ id: `w${i}`, groups: ['g'] }, never)));
    const receipt = await b.publish('g', new Uint8Array(LIMITS.agentPayloadBytes));
    expect(receipt).toEqual({ delivered: 255, dropped: 45, unreachable: [] });
  });
}

export const CONTRACTS = [registryContract, messageContract, backpressureContract];

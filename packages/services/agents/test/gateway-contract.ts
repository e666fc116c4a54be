/** @file The cases that must hold for both the in-process gateway and gateways on NATS. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, fromUtf8, LIMITS, type HyperSyncError } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import {
  openGateway,
  type AgentGateway,
  type AgentMessage,
  type GatewayOptions,
  type AgentWatchOptions,
} from '../src/index.ts';

const PATIENT = { timeout: 20_000 };
export const ignore = (): void => {};
/** A handler that hangs, and ignores its signal, until the test is over. */
function hanging(): () => Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  onTestFinished(() => resolve());
  return () => promise;
}
export const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
export const codeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    (error: HyperSyncError) => error.code,
  );

/** Two gateways of one registry, which in process are the same object, and the errors that they reported. */
type Pair = { a: AgentGateway; b: AgentGateway; errors: HyperSyncError[] };
type OpenPair = (options?: GatewayOptions) => Promise<Pair>;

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

function registryContract(pair: OpenPair): void {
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

function messageContract(pair: OpenPair): void {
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
    const { a, b, errors } = await pair({ drainTimeoutMs: 50 });
    await a.register({ id: 'echo' }, ({ payload }) => payload);
    await a.register({ id: 'broken' }, () => Promise.reject(new Error('no disk')));
    await a.register({ id: 'verbose' }, () => new Uint8Array(LIMITS.agentPayloadBytes + 1));
    await a.register({ id: 'stuck' }, hanging());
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

function backpressureContract(pair: OpenPair): void {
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
    const handler = hanging();
    await Promise.all(range(300).map((i) => a.register({ id: `w${i}`, groups: ['g'] }, handler)));
    const receipt = await b.publish('g', new Uint8Array(LIMITS.agentPayloadBytes));
    expect(receipt).toEqual({ delivered: 255, dropped: 45, unreachable: [] });
  });

  it('leaves room for other agents when many handlers hang, and frees the share of an unregistered one', async () => {
    const { a, b } = await pair({ drainTimeoutMs: 0 });
    const payload = new Uint8Array(LIMITS.agentPayloadBytes);
    const fill = async (id: string): Promise<number> => {
      await a.register({ id }, hanging());
      let accepted = 0;
      while ((await codeOf(b.send(id, payload))) === 'ok') accepted++;
      return accepted;
    };
    const ids = range(40).map((i) => `stuck${i}`);
    const shares: number[] = [];
    for (const id of ids) shares.push(await fill(id));
    expect([shares[0], shares.at(-1)]).toEqual([31, 1]);
    await a.register({ id: 'idle' }, () => 'pong');
    expect(fromUtf8(await b.request('idle', payload))).toBe('pong');
    await Promise.all(range(500).map(() => b.request('idle', 'a small message')));
    await Promise.all(ids.map((id) => a.unregister(id)));
    expect(await fill('stuck0')).toBe(31);
  });

  it('frees the space of the requests that have expired behind a hung handler', async () => {
    const { a } = await pair({ drainTimeoutMs: 0 });
    await a.register({ id: 'stuck' }, hanging());
    await a.send('stuck', 'hangs');
    const requests = range(LIMITS.agentMailboxMessages).map(() => codeOf(a.request('stuck', '', { timeoutMs: 500 })));
    await Promise.all(requests);
    await expect.poll(() => codeOf(a.send('stuck', 'later'))).toBe('ok');
  });
}

function drainContract(pair: OpenPair): void {
  it.each(['close', 'unregister'] as const)('handles what it has accepted before %s returns', async (method) => {
    const { a, b, errors } = await pair();
    const gate = Promise.withResolvers<void>();
    const handled: number[] = [];
    await a.register({ id: 'w' }, async ({ payload }) => {
      await gate.promise.then(() => sleep(1));
      return `${handled.push(payload[0]!)}`;
    });
    const reply = b.request('w', Uint8Array.of(0));
    await Promise.all(range(99).map((i) => b.send('w', Uint8Array.of(i + 1))));
    const stopped = method === 'close' ? a.close() : a.unregister('w');
    expect([codes.agentUnknown, codes.agentOffline, codes.gatewayClosed]).toContain(await codeOf(b.send('w', 'late')));
    gate.resolve();
    expect(await stopped).toEqual(method === 'close' ? { abandoned: 0 } : true);
    expect([handled, fromUtf8(await reply), errors]).toEqual([range(100), '1', []]);
  });

  it.each(['close', 'unregister'] as const)('%s gives up on a hung handler, and says what is lost', async (method) => {
    const { a, b, errors } = await pair({ drainTimeoutMs: 50 });
    const signals: AbortSignal[] = [];
    await a.register({ id: 'w' }, ({ signal }) => signals.push(signal) && once(signal, 'abort'));
    await Promise.all(range(3).map(() => b.send('w', '')));
    if (method === 'close') expect(await a.close()).toEqual({ abandoned: 3 });
    else await a.unregister('w');
    expect(errors).toMatchObject([{ code: codes.agentMessagesAbandoned, details: { id: 'w', abandoned: 3 } }]);
    expect(signals.map(({ reason }) => reason as unknown)).toMatchObject([{ code: codes.agentMessagesAbandoned }]);
  });

  it('lets the handlers that it drains pass their work on', async () => {
    const { a, b, errors } = await pair();
    const gate = Promise.withResolvers<void>();
    const stored: string[] = [];
    await b.register({ id: 'upper' }, ({ payload }) => fromUtf8(payload).toUpperCase());
    await a.register({ id: 'store' }, ({ payload }) => sleep(20).then(() => stored.push(fromUtf8(payload))));
    await a.register({ id: 'first' }, async ({ payload }) => {
      await gate.promise;
      await a.send('store', await a.request('upper', payload));
    });
    await b.send('first', 'x');
    const closed = a.close();
    expect(await codeOf(a.send('store', 'not from a handler'))).toBe(codes.gatewayClosed);
    gate.resolve();
    expect([await closed, stored, errors]).toEqual([{ abandoned: 0 }, ['X'], []]);
  });

  it.each(['close', 'unregister'] as const)('lets a handler wait for its own %s', async (method) => {
    const { a, b, errors } = await pair();
    const [gate, stopped] = [Promise.withResolvers<void>(), Promise.withResolvers<number>()];
    let handled = 0;
    await a.register({ id: 'w' }, async ({ payload }) => {
      if (fromUtf8(payload) !== 'stop') {
        handled++;
        return;
      }
      await gate.promise;
      await (method === 'close' ? a.close() : a.unregister('w'));
      stopped.resolve(handled);
    });
    await Promise.all(['stop', 'x', 'y'].map((text) => b.send('w', text)));
    gate.resolve();
    expect([await stopped.promise, errors]).toEqual([2, []]);
  });
}

function deadlineContract(pair: OpenPair): void {
  it('does not start a request that has timed out in the mailbox', async () => {
    const { a, b } = await pair();
    const gate = Promise.withResolvers<void>();
    const started: string[] = [];
    await a.register({ id: 'w' }, ({ payload }) => started.push(fromUtf8(payload)) && gate.promise);
    await b.send('w', 'first');
    expect(await codeOf(b.request('w', 'expired', { timeoutMs: 100 }))).toBe(codes.agentOutcomeUnknown);
    gate.resolve();
    await b.request('w', 'last');
    expect(started).toEqual(['first', 'last']);
  });

  it('closes without waiting for a handler whose caller has given up', async () => {
    const { a, b, errors } = await pair({ drainTimeoutMs: 3_600_000 });
    await a.register({ id: 'w' }, hanging());
    expect(await codeOf(b.request('w', '', { timeoutMs: 100 }))).toBe(codes.agentOutcomeUnknown);
    expect([await a.close(), errors]).toEqual([{ abandoned: 0 }, []]);
  });

  it("aborts a handler's signal at the deadline, and reports that as a timeout", async () => {
    const { a, b, errors } = await pair();
    const messages: AgentMessage[] = [];
    await a.register({ id: 'w' }, (message) => {
      messages.push(message);
      return sleep(Number(fromUtf8(message.payload)), '', { signal: message.signal });
    });
    await b.request('w', '1');
    // Under load, a request may expire before its handler starts.
    while (messages.length < 2)
      expect(await codeOf(b.request('w', '600000', { timeoutMs: 200 }))).toBe(codes.agentOutcomeUnknown);
    await b.request('w', '1');
    expect([messages[0]!.signal.aborted, errors]).toEqual([false, []]);
    expect(messages[1]!.signal.reason).toMatchObject({ code: codes.agentOutcomeUnknown });
    expect(Object.keys(structuredClone(messages[0]!))).toEqual(['kind', 'to', 'from', 'group', 'payload']);
  });
}

/** Collects what a watch yields, as `ID PRESENCE`. */
export function watch(gateway: AgentGateway, options: AgentWatchOptions = {}) {
  const events: string[] = [];
  const collect = async (): Promise<void> => {
    for await (const { id, presence } of gateway.watch(options)) events.push(`${id} ${presence}`);
  };
  return { events, ended: collect() };
}

function monitoringContract(pair: OpenPair): void {
  it('reports the agents that are online, arrive and leave, until the watch ends', async () => {
    const { a, b } = await pair();
    await a.register({ id: 'early', capabilities: ['x'] }, ignore);
    const stop = new AbortController();
    const [all, some] = [watch(b), watch(b, { capability: 'x', signal: stop.signal })];
    await expect.poll(() => all.events, PATIENT).toEqual(['early online']);
    await expect.poll(() => some.events, PATIENT).toEqual(['early online']);
    await a.register({ id: 'late' }, ignore);
    await a.unregister('early');
    await expect.poll(() => all.events.slice(1).toSorted(), PATIENT).toEqual(['early offline', 'late online']);
    await expect.poll(() => some.events, PATIENT).toEqual(['early online', 'early offline']);
    stop.abort();
    await some.ended;
    await b.close();
    await all.ended;
  });

  it('counts what becomes of each message, in the Prometheus format', async () => {
    const { a, b } = await pair();
    await a.register({ id: 'echo' }, ({ payload }) => payload);
    await a.register({ id: 'broken' }, () => Promise.reject(new Error('no disk')));
    await a.register({ id: 'stuck' }, hanging());
    await Promise.all([b.request('echo', ''), codeOf(b.request('broken', ''))]);
    await Promise.all(range(LIMITS.agentMailboxMessages + 2).map(() => codeOf(b.send('stuck', ''))));
    const lines = (await a.metrics()).replaceAll('hypersync_gateway_', '').split('\n');
    expect(lines).toEqual(
      expect.arrayContaining([
        '# TYPE messages_total counter',
        'serving 1',
        'agents 3',
        'mailbox_messages 1024',
        'mailbox_bytes 262144',
        'messages_total{outcome="handled"} 1',
        'messages_total{outcome="failed"} 1',
        'messages_total{outcome="refused"} 2',
        expect.stringMatching(/^longest_handler_seconds .*[1-9]/),
      ]),
    );
  });
}

export const CONTRACTS = [
  registryContract,
  messageContract,
  backpressureContract,
  drainContract,
  deadlineContract,
  monitoringContract,
];

import { setTimeout as sleep } from 'node:timers/promises';
import { codes, fromUtf8, type HyperSyncError } from '@hypersync/base';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { BackgroundProcess } from '../../../../test/harness/process.ts';
import { freePort } from '../../../runtime/network/src/primitives/free-port.ts';
import { openGateway, type AgentGateway } from '../src/index.ts';
import { codeOf, watch } from './gateway-contract.ts';
import { NatsServer } from './nats-server.ts';

const PATIENT = { timeout: 60_000, interval: 100 };
const eventually = <T>(attempt: () => Promise<T>): Promise<T> => vi.waitFor(attempt, PATIENT);
let servers: NatsServer[];

async function open(first: NatsServer, ...others: NatsServer[]): Promise<AgentGateway> {
  const nats = { servers: [first, ...others].map(({ url }) => url), presenceTtlMs: 3000 };
  const gateway = await eventually(() => openGateway({ nats, timeoutMs: 2000, onError: () => {} }));
  onTestFinished(async () => {
    await gateway.close();
  });
  return gateway;
}

async function startProcess(ids: readonly string[], server = servers[0]!): Promise<BackgroundProcess> {
  const program = `${import.meta.dirname}/gateway-process.ts`;
  const gateway = new BackgroundProcess(process.execPath, [program, server.url, ...ids], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void gateway.child.kill('SIGKILL'));
  await expect.poll(() => gateway.output(), PATIENT).toContain('ready');
  return gateway;
}

const presenceOf = (gateway: AgentGateway, id: string) => async () => (await gateway.lookup(id))?.presence;
const ask = (gateway: AgentGateway, id: string) => eventually(() => gateway.request(id, '').then(fromUtf8));

async function registryLeader(): Promise<NatsServer> {
  const connection = await connect({ servers: servers[0]!.url });
  onTestFinished(() => connection.close());
  const { cluster } = await (await jetstreamManager(connection)).streams.info('HYPERSYNC_AGENTS_default');
  expect(cluster?.replicas).toHaveLength(2);
  return servers[Number(cluster!.leader!.slice(1))]!;
}

async function startCluster(size: number): Promise<NatsServer[]> {
  const ports: number[] = [];
  while (ports.length < size) ports.push(await freePort());
  const routes = JSON.stringify(ports.map((port) => `nats://127.0.0.1:${port}`));
  const settingsOf = (port: number, i: number): string =>
    `server_name: s${i}\ncluster { name: test, listen: "127.0.0.1:${port}", routes: ${routes} }`;
  return Promise.all(ports.map((port, i) => NatsServer.start(settingsOf(port, i))));
}

it('a gateway starts on a cluster of two servers', async () => {
  const pair = await startCluster(2);
  onTestFinished(async () => {
    await Promise.all(pair.map((server) => server.kill()));
  });
  const gateway = await open(pair[0]!);
  await gateway.register({ id: 'a' }, () => 'from a');
  expect(await ask(gateway, 'a')).toBe('from a');
});

describe('three NATS servers', () => {
  beforeAll(async () => void (servers = await startCluster(3)));
  afterAll(() => Promise.all(servers.map((server) => server.kill())));

  it("take a killed gateway's agents offline, and let another gateway register them", async () => {
    const gateway = await open(servers[1]!);
    const { child } = await startProcess(['a', 'b']);
    expect(await ask(gateway, 'a')).toBe(`a in ${child.pid}`);
    await expect(gateway.register({ id: 'a' }, () => {})).rejects.toMatchObject({ code: codes.agentIdTaken });
    const { events } = watch(gateway);
    await expect.poll(() => events, PATIENT).toContain('a online');
    child.kill('SIGKILL');
    await expect.poll(() => events, PATIENT).toContain('a offline');
    expect(await gateway.lookup('a')).toMatchObject({ presence: 'offline' });
    await expect(gateway.send('a', '')).rejects.toMatchObject({ code: codes.agentOffline });
    expect(await gateway.publish('all', '')).toEqual({ delivered: 0, dropped: 0, unreachable: [] });
    const next = await startProcess(['a']);
    expect(await ask(gateway, 'a')).toBe(`a in ${next.child.pid}`);
    expect((await gateway.find()).agents).toMatchObject([{ id: 'a', presence: 'online' }]);
  });

  it('make a paused gateway give up an agent that was taken over, and keep its others', async () => {
    const [sender, successor] = [await open(servers[1]!), await open(servers[2]!)];
    const worker = await startProcess(['c', 'd']);
    const { child } = worker;
    expect(await ask(sender, 'c')).toBe(`c in ${child.pid}`);
    child.kill('SIGSTOP');
    await eventually(() => successor.register({ id: 'c' }, () => 'successor'));
    child.kill('SIGCONT');
    // The sender still remembers the route to the old gateway.
    expect(await ask(sender, 'c')).toBe('successor');
    await expect.poll(() => worker.output(), PATIENT).toContain(`${codes.agentRegistrationLost} c`);
    expect(await ask(sender, 'd')).toBe(`d in ${child.pid}`);
  });

  it('lose no acknowledged message while their gateways are restarted in turn under load', async () => {
    const sender = await open(servers[1]!);
    const start = (i: number) => startProcess([`worker${i}`], servers[i]);
    const workers = await Promise.all([0, 1, 2].map(start));
    const stop = new AbortController();
    const outcomes: string[][] = [[], [], []];
    const successors: BackgroundProcess[] = [];
    const handledBy = (life?: BackgroundProcess): number[] =>
      (life?.output().match(/(?<=^handled ).*/gm) ?? []).map(Number);
    // The sender stays 100 messages ahead, so each worker has a backlog when it is told to stop.
    const load = outcomes.map(async (sent, i) => {
      for (; !stop.signal.aborted; await sleep(20)) {
        const handled = handledBy(workers[i]).length + handledBy(successors[i]).length;
        if (sent.filter((code) => code === 'ok').length > handled + 100) continue;
        const texts = Array.from({ length: 16 }, (_, n) => `${sent.length + n}`);
        sent.push(...(await Promise.all(texts.map((text) => codeOf(sender.send(`worker${i}`, text))))));
      }
    });
    onTestFinished(() => stop.abort());
    const untilBusy = (life: BackgroundProcess) =>
      expect.poll(() => handledBy(life).length, PATIENT).toBeGreaterThan(30);
    for (const [i, worker] of workers.entries()) {
      await untilBusy(worker);
      worker.child.kill('SIGTERM');
      await worker.until('terminated');
      successors.push(await start(i));
      await untilBusy(successors[i]!);
    }
    stop.abort();
    await Promise.all(load);
    for (const { child } of successors) child.kill('SIGTERM');

    for (const [i, sent] of outcomes.entries()) {
      const lives = [workers[i]!, successors[i]!];
      expect(await Promise.all(lives.map(({ closed }) => closed))).toMatchObject([{ code: 0 }, { code: 0 }]);
      const handled = lives.flatMap((life) => handledBy(life));
      const acknowledged = [...sent.keys()].filter((n) => sent[n] === 'ok');
      expect(handled.filter((n) => sent[n] !== codes.agentOutcomeUnknown)).toEqual(acknowledged);
    }
  });

  it('do not start a request that timed out while the process of its agent stood still', async () => {
    const worker = await startProcess(['e']);
    const [known, stranger] = [await open(servers[1]!), await open(servers[2]!)];
    await ask(known, 'e');
    worker.child.kill('SIGSTOP');
    const late = [known, stranger].map((one) => codeOf(one.request('e', 'expired', { timeoutMs: 300 })));
    expect(await Promise.all(late)).not.toContain('ok');
    worker.child.kill('SIGCONT');
    await ask(stranger, 'e');
    await eventually(() => known.request('e', 'last'));
    await worker.until('handled last');
    expect(worker.output()).not.toContain('expired');
  });

  it("keep every guarantee when the registry's leader is killed under load", async () => {
    const victim = await registryLeader();
    const [sender, receiver] = [await open(servers.find((one) => one !== victim)!), await open(victim, ...servers)];
    const received: number[] = [];
    await eventually(() => receiver.register({ id: 'sink' }, ({ payload }) => void received.push(+fromUtf8(payload))));
    const outcomes: string[] = [];
    const stop = new AbortController();
    const send = async (): Promise<void> => {
      const i = outcomes.push('open') - 1;
      outcomes[i] = await sender.send('sink', `${i}`).then(
        () => 'ok',
        (error: HyperSyncError) => error.code,
      );
    };
    const load = Promise.all(
      Array.from({ length: 8 }, async () => {
        while (!stop.signal.aborted) await send().then(() => sleep(5));
      }),
    );
    await expect.poll(() => received.length, PATIENT).toBeGreaterThan(100);
    await victim.kill();
    await eventually(() => sender.register({ id: 'late' }, () => {}));
    await expect.poll(presenceOf(sender, 'sink'), PATIENT).toBe('online');
    const before = received.length;
    await expect.poll(() => received.length, PATIENT).toBeGreaterThan(before + 100);
    stop.abort();
    await load;
    await ask(sender, 'sink');
    // The request added a 0 at the end.
    const handled = received.slice(0, received.indexOf(0, 1));
    expect(handled).toEqual([...new Set(handled)].toSorted((a, b) => a - b));
    const wasHandled = new Set(handled);
    const broken = outcomes.filter(
      (code, i) => code !== codes.agentOutcomeUnknown && wasHandled.has(i) !== (code === 'ok'),
    );
    expect(broken).toEqual([]);
  });
});

import { setTimeout as sleep } from 'node:timers/promises';
import { codes, fromUtf8, type HyperSyncError } from '@hypersync/base';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { BackgroundProcess } from '../../../../test/harness/process.ts';
import { freePort } from '../../../runtime/network/src/primitives/free-port.ts';
import { openGateway, type AgentGateway } from '../src/index.ts';
import { NatsServer } from './nats-server.ts';

const PATIENT = { timeout: 60_000, interval: 100 };
const eventually = <T>(attempt: () => Promise<T>): Promise<T> => vi.waitFor(attempt, PATIENT);
let servers: NatsServer[];

async function open(first: NatsServer, ...others: NatsServer[]): Promise<AgentGateway> {
  const nats = { servers: [first, ...others].map(({ url }) => url), presenceTtlMs: 3000 };
  const gateway = await eventually(() => openGateway({ nats, timeoutMs: 2000, onError: () => {} }));
  onTestFinished(() => gateway.close());
  return gateway;
}

async function startProcess(...ids: string[]) {
  const program = `${import.meta.dirname}/gateway-process.ts`;
  const gateway = new BackgroundProcess(process.execPath, [program, servers[0]!.url, ...ids], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void gateway.child.kill('SIGKILL'));
  await expect.poll(() => gateway.output(), PATIENT).toContain('ready');
  return { child: gateway.child, output: () => gateway.output() };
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
    const { child } = await startProcess('a', 'b');
    expect(await ask(gateway, 'a')).toBe(`a in ${child.pid}`);
    await expect(gateway.register({ id: 'a' }, () => {})).rejects.toMatchObject({ code: codes.agentIdTaken });
    child.kill('SIGKILL');
    await expect.poll(presenceOf(gateway, 'a'), PATIENT).toBe('offline');
    await expect(gateway.send('a', '')).rejects.toMatchObject({ code: codes.agentOffline });
    expect(await gateway.publish('all', '')).toEqual({ delivered: 0, dropped: 0, unreachable: [] });
    const next = await startProcess('a');
    expect(await ask(gateway, 'a')).toBe(`a in ${next.child.pid}`);
    expect((await gateway.find()).agents).toMatchObject([{ id: 'a', presence: 'online' }]);
  });

  it('make a paused gateway give up an agent that was taken over, and keep its others', async () => {
    const [sender, successor] = [await open(servers[1]!), await open(servers[2]!)];
    const { child, output } = await startProcess('c', 'd');
    expect(await ask(sender, 'c')).toBe(`c in ${child.pid}`);
    child.kill('SIGSTOP');
    await eventually(() => successor.register({ id: 'c' }, () => 'successor'));
    child.kill('SIGCONT');
    // The sender still remembers the route to the old gateway.
    expect(await ask(sender, 'c')).toBe('successor');
    await expect.poll(output, PATIENT).toContain(`${codes.agentRegistrationLost} c`);
    expect(await ask(sender, 'd')).toBe(`d in ${child.pid}`);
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

import { once } from 'node:events';
import { createConnection, createServer, type AddressInfo, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { codes, fromUtf8, type HyperSyncError } from '@hypersync/base';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect, millis, type Msg } from '@nats-io/transport-node';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { freePort } from '../../../runtime/network/src/primitives/free-port.ts';
import { openGateway, type AgentGateway, type NatsOptions } from '../src/index.ts';
import { decodeBatch, encodeBatch } from '../src/nats/batch.ts';
import { Directory } from '../src/nats/directory.ts';
import { Subjects } from '../src/nats/subjects.ts';
import { BackgroundProcess } from '../../../../test/harness/process.ts';
import { NatsServer } from './nats-server.ts';

const PATIENT = { timeout: 30_000, interval: 50 };
const subjects = new Subjects();

async function serve(settings = '', port?: number): Promise<NatsServer> {
  const server = await NatsServer.start(settings, port);
  onTestFinished(() => server.kill());
  return server;
}

async function open(
  { url }: Pick<NatsServer, 'url'>,
  options: Partial<NatsOptions> = {},
  errors: HyperSyncError[] = [],
) {
  const gateway = await openGateway({ nats: { servers: [url], ...options }, onError: (error) => errors.push(error) });
  onTestFinished(async () => {
    await gateway.close();
  });
  return gateway;
}

async function administer({ url }: NatsServer, credentials = {}) {
  const connection = await connect({ servers: url, ...credentials });
  onTestFinished(() => connection.close());
  return { connection, streams: (await jetstreamManager(connection)).streams };
}

const ask = (gateway: AgentGateway, id: string) => vi.waitFor(() => gateway.request(id, '').then(fromUtf8), PATIENT);

describe('when NATS loses its store', () => {
  it('agents register again after a restart, without waiting for a heartbeat, and messages flow', async () => {
    const port = await freePort();
    const first = await NatsServer.start('', port);
    const errors: HyperSyncError[] = [];
    const one = await open(first, { presenceTtlMs: 600_000 }, errors);
    const [two, sender] = [await open(first, {}, errors), await open(first)];
    await one.register({ id: 'a', capabilities: ['resize'], groups: ['all'] }, () => 'from a');
    await two.register({ id: 'b', groups: ['all'] }, () => 'from b');
    await two.register({ id: 'gone' }, () => {});
    await two.unregister('gone');
    await first.kill();
    const second = await serve('', port);

    expect([await ask(sender, 'a'), await ask(sender, 'b')]).toEqual(['from a', 'from b']);
    expect(await sender.publish('all', '')).toEqual({ delivered: 2, dropped: 0, unreachable: [] });
    expect(await sender.lookup('a')).toMatchObject({ capabilities: ['resize'], presence: 'online' });
    expect(await sender.lookup('gone')).toBeNull();
    await expect(sender.register({ id: 'a' }, () => {})).rejects.toMatchObject({ code: codes.agentIdTaken });
    expect(errors.filter(({ code }) => code === codes.agentRegistrationLost)).toEqual([]);
    const { config } = await (await administer(second)).streams.info(subjects.presenceStream);
    expect(millis(config.max_age)).toBe(600_000);
    await Promise.all([one.close(), two.close()]);
  });

  it('a gateway notices a registry that another has created again, and gives up an ID that was taken', async () => {
    const server = await serve();
    const errors: HyperSyncError[] = [];
    const gateway = await open(server, { presenceTtlMs: 3000 }, errors);
    for (const id of ['kept', 'taken']) await gateway.register({ id }, () => 'first');
    // The heartbeats wait, so that they find both streams in place.
    const { promise: released, resolve: release } = Promise.withResolvers<void>();
    const held = vi.spyOn(Directory.prototype, 'heartbeat').mockImplementationOnce(async function (
      this: Directory,
      id,
    ) {
      await released;
      return this.heartbeat(id);
    });
    onTestFinished(() => held.mockRestore());
    await expect.poll(() => held.mock.calls.length, PATIENT).toBe(1);
    const { streams } = await administer(server);
    for (const name of [subjects.registryStream, subjects.presenceStream]) await streams.delete(name);
    const rival = await open(server);
    await rival.register({ id: 'taken' }, () => 'second');
    release();

    expect([await ask(rival, 'kept'), await ask(gateway, 'taken')]).toEqual(['first', 'second']);
    expect(errors).toMatchObject([{ code: codes.agentRegistrationLost, details: { id: 'taken' } }]);
  });

  it('a gateway without agents creates the streams for its next call', async () => {
    const server = await serve();
    const gateway = await open(server);
    const { streams } = await administer(server);
    for (const name of [subjects.registryStream, subjects.presenceStream]) await streams.delete(name);
    expect((await gateway.find()).agents).toEqual([]);
  });
});

/** Forwards connections to a server, except while it is cut. */
async function relayTo({ url }: NatsServer) {
  const sockets: Socket[] = [];
  let isCut = false;
  const relay = createServer((socket) => {
    if (isCut) return void socket.destroy();
    sockets.push(socket);
    pipeline(socket, createConnection(Number(new URL(url).port), '127.0.0.1'), socket, () => {});
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void relay.close());
  const setCut = (value: boolean): void => {
    isCut = value;
    for (const socket of sockets.splice(0)) socket.destroy();
  };
  return { url: `nats://127.0.0.1:${(relay.address() as AddressInfo).port}`, setCut };
}

describe('long before a presence expires', () => {
  const LONG_TTL = { presenceTtlMs: 3_600_000 };
  const TAKEN = { code: codes.agentIdTaken };

  it('the IDs of a killed process are free, but not those of one that runs or stands still', async () => {
    const server = await serve();
    const successor = await open(server, LONG_TTL);
    const program = `${import.meta.dirname}/gateway-process.ts`;
    await using worker = new BackgroundProcess(process.execPath, [program, server.url, 'a', 'b', 'c']);
    await worker.until('ready');
    const take = (id: string) => successor.register({ id }, () => 'successor');
    await expect(take('a')).rejects.toMatchObject(TAKEN);
    worker.child.kill('SIGSTOP');
    await expect(take('a')).rejects.toMatchObject(TAKEN);
    await worker.stop('SIGKILL');
    await Promise.all(['a', 'b'].map(take));
    expect(await ask(successor, 'a')).toBe('successor');
    expect(await successor.lookup('c')).toMatchObject({ presence: 'offline' });
  });

  it('a gateway that was only disconnected gives up the ID that was taken, and keeps its others', async () => {
    const server = await serve();
    const [relay, errors] = [await relayTo(server), [] as HyperSyncError[]];
    const first = await open(relay, LONG_TTL, errors);
    const [second, sender] = [await open(server), await open(server)];
    for (const id of ['kept', 'taken']) await first.register({ id }, () => 'first');
    expect(await ask(sender, 'taken')).toBe('first');
    relay.setCut(true);
    await second.register({ id: 'taken' }, () => 'second');
    relay.setCut(false);
    // The sender still remembers the route to the first gateway.
    expect([await ask(sender, 'kept'), await ask(sender, 'taken')]).toEqual(['first', 'second']);
    expect(errors).toMatchObject([{ code: codes.agentRegistrationLost, details: { id: 'taken' } }]);
  });

  it('a gateway of 0.5.0 gets requests, and keeps its IDs because it would not notice their loss', async () => {
    const server = await serve();
    const gateway = await open(server, LONG_TTL);
    const { connection } = await administer(server);
    const old = 'f'.repeat(24);
    await connection.request(subjects.presence(old));
    await connection.request(subjects.agent('a'), JSON.stringify({ gateway: old, capabilities: [], groups: [] }));
    await expect(gateway.register({ id: 'a' }, () => {})).rejects.toMatchObject(TAKEN);
    connection.subscribe(subjects.inbox(old), {
      callback: (_, batch) => {
        const { messages } = decodeBatch(batch.data);
        batch.respond(JSON.stringify(messages.map(() => 'accepted')));
        const replies = messages.map((request) => ({ ...request, kind: 'reply' as const }));
        if (replies.length > 0)
          connection.publish(subjects.inbox(gateway.id), encodeBatch({ gateway: old, sequence: 1, messages: replies }));
      },
    });
    await connection.flush();
    expect(fromUtf8(await gateway.request('a', 'echo'))).toBe('echo');
  });
});

it('keeps one copy of the registry on a single leaf node, unless more were asked for', async () => {
  const port = await freePort();
  await serve(`leafnodes { listen: "127.0.0.1:${port}" }`);
  const leaf = await serve(`server_name: leaf\nleafnodes { remotes: [{ url: "nats://127.0.0.1:${port}" }] }`);
  expect((await administer(leaf)).connection.info?.cluster).toBeDefined();
  await expect(open(leaf, { replicas: 3 })).rejects.toMatchObject({ code: codes.natsUnavailable });
  const gateway = await open(leaf);
  await gateway.register({ id: 'a' }, () => 'from a');
  expect(await ask(gateway, 'a')).toBe('from a');
});

it('fits the registry into an account that requires a size, and refuses agents when it is full', async () => {
  const limits = 'max_bytes_required: true, max_file: 192KB, max_mem: 0, disk_max_stream_bytes: 64KB';
  const server = await serve(`accounts { A { jetstream { ${limits} }, users: [{ user: u, password: p }] } }`);
  const gateway = await open(server, { user: 'u', password: 'p' });
  const capabilities = Array.from({ length: 16 }, (_, i) => String(i).padEnd(128, 'x'));
  const fill = async (): Promise<void> => {
    for (let i = 0; i < 100; i++) await gateway.register({ id: `a${i}`, capabilities }, () => {});
  };
  await expect(fill()).rejects.toMatchObject({ code: codes.natsUnavailable, message: expect.stringMatching(/bytes/) });
  expect(await (await open(server, { user: 'u', password: 'p' })).lookup('a0')).toMatchObject({ presence: 'online' });
});

it('takes the answer 10164 of NATS 2.11 for a lost compare-and-swap', async () => {
  const { connection } = await administer(await serve());
  const directory = await Directory.open(connection, subjects, { timeoutMs: 5000, presenceTtlMs: 30_000, replicas: 1 });
  const error = { code: 400, err_code: 10_164, description: 'wrong last sequence' };
  const request = connection.request.bind(connection);
  vi.spyOn(connection, 'request').mockImplementation(async (subject, ...rest) =>
    subject === subjects.agent('a')
      ? ({ data: Buffer.from(JSON.stringify({ error })) } as unknown as Msg)
      : request(subject, ...rest),
  );
  const claim = directory.claim('a', { capabilities: [], groups: [] }, 'f'.repeat(24));
  await expect(claim).rejects.toMatchObject({ code: codes.agentIdTaken });
});

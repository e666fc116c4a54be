import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { NodeHost } from '../e2e/harness/nodes.ts';
import { RawClient, type Message, type RawStream } from './etcd/raw-client.ts';
import { configureHyperSync, startEtcd } from './etcd/servers.ts';
import { Workload } from './etcd/workload.ts';
import { startInProcess, type NodesInProcess } from './nodes-in-process.ts';

const SEEDS = [1, 2];
const ROUNDS = 4;
const OPERATIONS_PER_ROUND = 100;
const POLLING = { timeout: 30_000, interval: 5 };

/** Removes what depends on time or on the order of a hash table. */
function comparable(method: string, reply: Message): Message {
  if (method === 'Lease.LeaseTimeToLive')
    return { ...reply, TTL: Math.sign(reply['TTL']), keys: reply['keys']?.toSorted() };
  if (method === 'Lease.LeaseLeases')
    return { ...reply, leases: reply['leases']?.map(({ ID }: Message) => ID).toSorted() };
  return reply;
}

const eventsOf = ({ replies }: RawStream): Message[] => replies.flatMap((reply) => reply['events'] ?? []);

describe('HyperSync and real etcd', () => {
  let host: NodeHost;
  let node: NodesInProcess;
  let etcd: Awaited<ReturnType<typeof startEtcd>>;
  /** The client of etcd, then that of HyperSync. */
  let clients: readonly RawClient[] = [];
  const failures = new Set<string>();

  beforeAll(async () => {
    host = await NodeHost.create();
    etcd = await startEtcd(host.folder);
    const { configurations, addresses, tls } = await configureHyperSync(host, ['n1']);
    node = await startInProcess(host, configurations);
    clients = [new RawClient(etcd.address), new RawClient(addresses[0]!, tls)];
  });
  afterAll(async () => {
    for (const client of clients) client.close();
    await etcd?.stop();
    await node?.stop();
    await host?.remove();
  });

  /** Sends a request to both servers, and returns the reply if they agree. */
  async function compare(method: string, request: Message): Promise<Message> {
    const replies = await Promise.all(clients.map((client) => client.call(method, request)));
    const [expected, actual] = replies.map((reply) => comparable(method, reply)) as [Message, Message];
    expect(actual, `${method} ${JSON.stringify(request)}`).toEqual(expected);
    if ('failure' in expected) failures.add(expected['failure'].details);
    return expected;
  }

  const revisionAfter = async (method: string, request: Message): Promise<number> =>
    Number((await compare(method, request))['header'].revision);

  /** Sends each request on one stream to both servers, and compares the given number of replies to it. */
  async function compareStream(method: string, steps: readonly (readonly [Message, number])[]): Promise<RawStream[]> {
    const streams = clients.map((client) => client.open(method));
    let count = 0;
    for (const [request, replies] of steps) {
      const total = (count += replies);
      for (const stream of streams) stream.send(request);
      await vi.waitUntil(() => streams[0]!.replies.length >= total, POLLING);
      const expected = streams[0]!.replies.slice(0, total);
      await expect
        .poll(() => streams[1]!.replies.slice(0, total), { ...POLLING, message: JSON.stringify(request) })
        .toEqual(expected);
    }
    return streams;
  }

  /** Starts a watch on both servers. The returned function ends it and compares its events. */
  async function watch(request: Message): Promise<() => Promise<void>> {
    const streams = await compareStream('Watch.Watch', [[{ create_request: request }, 1]]);
    return async () => {
      // The last of these writes that passes the watch's filter marks the end of its events.
      const put = await revisionAfter('KV.Put', { key: request['key'] });
      const deleted = await revisionAfter('KV.DeleteRange', { key: request['key'] });
      const last = request['filters'].includes('Nodelete') ? put : deleted;
      const hasEnded = (stream: RawStream) => eventsOf(stream).some(({ kv }) => Number(kv.mod_revision) >= last);
      await vi.waitUntil(() => streams.every(hasEnded), POLLING);
      expect(eventsOf(streams[1]!), `watch ${JSON.stringify(request)}`).toEqual(eventsOf(streams[0]!));
      for (const stream of streams) stream.cancel();
    };
  }

  it.each(SEEDS)('give the same replies and watch events for the random requests of seed %i', async (seed) => {
    const workload = new Workload(seed);
    for (let round = 0; round < ROUNDS; round++) {
      const first = (workload.revision = await revisionAfter('KV.Put', { key: 'c' }));
      const past = (): number => first + workload.below(workload.revision - first + 1);
      const watches = [
        await watch(workload.watch()),
        await watch({ key: '\0', range_end: '\0', filters: [], prev_kv: true }),
      ];
      for (let count = 0; count < OPERATIONS_PER_ROUND; count++) {
        const { header } = await compare(...workload.next());
        workload.revision = Math.max(workload.revision, Number(header?.revision ?? 0));
      }
      watches.push(await watch({ ...workload.watch(), start_revision: past() }));
      for (const end of watches) await end();
      // etcd looks up an event's previous value when it sends the event, so compaction waits for the watches.
      for (const revision of [past(), past(), workload.revision + 100])
        await compare('KV.Compact', { revision, physical: true });
    }
  });

  it('were compared on each error that those requests can cause', () => {
    expect([...failures].map((text) => text.replace('etcdserver: ', '')).toSorted()).toEqual([
      'duplicate key given in txn request',
      'key is not provided',
      'key not found',
      'lease already exists',
      'lease is provided',
      'mvcc: required revision has been compacted',
      'mvcc: required revision is a future revision',
      'requested lease not found',
      'value is provided',
    ]);
  });

  it('refuse too many operations, too large a request and too long a TTL alike', async () => {
    const reads = (length: number) => ({ success: Array.from({ length }, () => ({ request_range: { key: 'z' } })) });
    expect(await compare('KV.Txn', reads(128))).toMatchObject({ succeeded: true });
    expect(await compare('KV.Txn', reads(129))).toHaveProperty('failure');
    expect(await compare('KV.Put', { key: 'z', value: 'x'.repeat(1_600_000) })).toHaveProperty('failure');
    expect(await compare('Lease.LeaseGrant', { ID: 9, TTL: 9_000_000_001 })).toHaveProperty('failure');
  });

  it('renew a lease, and report a TTL of 0 for an unknown one', async () => {
    await compare('Lease.LeaseGrant', { ID: 7, TTL: 600 });
    const streams = await compareStream('Lease.LeaseKeepAlive', [
      [{ ID: 7 }, 1],
      [{ ID: 8 }, 1],
      [{ ID: 7 }, 1],
    ]);
    expect(streams[1]!.replies.map(({ TTL }) => TTL)).toEqual(['600', '0', '600']);
    for (const stream of streams) stream.cancel();
  });

  it('number, refuse and cancel the watches of one stream alike', async () => {
    await compare('KV.Compact', { revision: await revisionAfter('KV.Put', { key: 'z' }), physical: true });
    const streams = await compareStream('Watch.Watch', [
      [{ create_request: { key: 'a' } }, 1],
      [{ create_request: { key: 'a', watch_id: 1 } }, 1],
      [{ create_request: { key: 'a', watch_id: 1 } }, 1],
      [{ create_request: { key: 'b' } }, 1],
      [{ create_request: { key: 'b', range_end: 'a' } }, 1],
      [{ create_request: { key: 'a', start_revision: 1_000_000 } }, 1],
      [{ cancel_request: { watch_id: 1 } }, 1],
      [{ create_request: { key: 'a', start_revision: 2 } }, 2],
    ]);
    expect(streams[1]!.replies.at(-1)).toMatchObject({
      canceled: true,
      compact_revision: expect.stringMatching(/^[1-9]/),
    });
    for (const stream of streams) stream.cancel();
  });

  /** Waits until both streams have this many replies, and returns them if they agree. */
  async function compareReplies(streams: readonly RawStream[], count: number): Promise<readonly Message[]> {
    await vi.waitUntil(() => streams.every(({ replies }) => replies.length >= count), POLLING);
    expect(streams[1]!.replies).toEqual(streams[0]!.replies);
    return streams[0]!.replies;
  }

  const openWatch = (request: Message) => compareStream('Watch.Watch', [[{ create_request: request }, 1]]);

  it('renew many leases on one stream in order, but not one that was revoked', async () => {
    const ids = Array.from({ length: 20 }, (_, at) => 100 + at);
    for (const ID of ids) await compare('Lease.LeaseGrant', { ID, TTL: 500 + ID });
    await compare('Lease.LeaseRevoke', { ID: 110 });
    const streams = clients.map((client) => client.open('Lease.LeaseKeepAlive'));
    for (const stream of streams) for (const ID of ids) stream.send({ ID });
    const replies = await compareReplies(streams, ids.length);
    expect(replies.map(({ TTL }) => Number(TTL))).toEqual(ids.map((ID) => (ID === 110 ? 0 : 500 + ID)));
  });

  it('split a large revision into the same fragments', async () => {
    const range = { key: 'large/', range_end: 'large0' };
    for (const name of 'abcde') await compare('KV.Put', { key: `large/${name}`, value: name.repeat(800_000) });
    const streams = await openWatch({ ...range, prev_kv: true, fragment: true });
    await compare('KV.DeleteRange', range);
    const parts = (await compareReplies(streams, 4)).slice(1);
    expect(parts.map(({ events, fragment }) => `${events.length} ${fragment}`)).toEqual([
      '2 true',
      '2 true',
      '1 false',
    ]);
  });

  it.each([
    [[], 3],
    [['Noput'], 1],
    [['Nodelete'], 2],
    [['Noput', 'Nodelete'], 0],
  ])(
    'send the same previous values through the filters %j, and then answer a progress request',
    async (filters, count) => {
      const key = 'filtered';
      const streams = await openWatch({ key, filters, prev_kv: true });
      await compare('Lease.LeaseGrant', { ID: 41, TTL: 600 });
      for (const value of ['1', '2']) await compare('KV.Put', { key, value, lease: 41 });
      const revision = await revisionAfter('Lease.LeaseRevoke', { ID: 41 });
      await compareReplies(streams, 1 + count);
      for (const stream of streams) stream.send({ progress_request: {} });
      const replies = await compareReplies(streams, 2 + count);
      expect(replies.at(-1)).toMatchObject({ watch_id: '-1', header: { revision: `${revision}` }, events: [] });
      for (const stream of streams) stream.cancel();
    },
  );

  it('serve a watch from the compacted revision, cancel one from before it, and keep an idle one', async () => {
    const key = 'compacted';
    const idle = await openWatch({ key: 'idle' });
    await compare('KV.Put', { key, value: '1' });
    const revision = await revisionAfter('KV.Put', { key, value: '2' });
    await compare('KV.Put', { key, value: '3' });
    await compare('KV.Compact', { revision, physical: true });
    // How past revisions are grouped into responses is unspecified. Here it depends on where a log segment ends.
    const served = await openWatch({ key, start_revision: revision, prev_kv: true });
    await vi.waitUntil(() => served.every((stream) => eventsOf(stream).length >= 2), POLLING);
    expect(eventsOf(served[1]!)).toEqual(eventsOf(served[0]!));
    expect(eventsOf(served[1]!).map(({ kv }) => kv.value)).toEqual(['2', '3']);
    expect(served[1]!.replies.at(-1)!['header']).toEqual(served[0]!.replies.at(-1)!['header']);
    const tooOld = await compareReplies(await openWatch({ key, start_revision: revision - 1, prev_kv: true }), 2);
    expect(tooOld[1]).toMatchObject({ canceled: true, compact_revision: `${revision}` });
    await compare('KV.Put', { key: 'idle' });
    expect((await compareReplies(idle, 2))[1]!['events']).toHaveLength(1);
  });

  /** Waits until both servers have this many keys with the prefix `name/`. */
  async function untilQueued(name: string, count: number): Promise<void> {
    const request = { key: `${name}/`, range_end: `${name}0`, count_only: true };
    for (const client of clients)
      await expect.poll(() => client.call('KV.Range', request)).toMatchObject({ count: `${count}` });
  }

  it('hand over a lock in the same way', async () => {
    for (const ID of [21, 22]) await compare('Lease.LeaseGrant', { ID, TTL: 600 });
    expect(await compare('Lock.Lock', { name: 'lock', lease: 23 })).toHaveProperty('failure');
    const { key } = await compare('Lock.Lock', { name: 'lock', lease: 21 });
    expect(await compare('Lock.Lock', { name: 'lock', lease: 21 })).toMatchObject({ key });
    const waiting = compare('Lock.Lock', { name: 'lock', lease: 22 });
    await untilQueued('lock', 2);
    await compare('Lock.Unlock', { key });
    expect(await waiting).toMatchObject({ key: 'lock/16' });
  });

  it('hold an election in the same way', async () => {
    const name = 'office';
    for (const ID of [31, 32]) await compare('Lease.LeaseGrant', { ID, TTL: 600 });
    expect(await compare('Election.Leader', { name })).toHaveProperty('failure');
    const { leader } = await compare('Election.Campaign', { name, lease: 31, value: 'first' });
    const waiting = compare('Election.Campaign', { name, lease: 32, value: 'second' });
    await untilQueued(name, 2);
    await compare('Election.Proclaim', { leader, value: 'changed' });
    expect(await compare('Election.Leader', { name })).toMatchObject({ kv: { value: 'changed' } });
    await compare('Election.Resign', { leader });
    await waiting;
    expect(await compare('Election.Proclaim', { leader, value: 'late' })).toHaveProperty('failure');
    expect(await compare('Election.Resign', {})).toHaveProperty('failure');
    expect(await compare('Election.Leader', { name })).toMatchObject({ kv: { value: 'second' } });
  });

  it('show an observer the same leaders and values', async () => {
    const name = 'observed';
    for (const ID of [51, 52]) await compare('Lease.LeaseGrant', { ID, TTL: 600 });
    const { leader } = await compare('Election.Campaign', { name, lease: 51, value: 'a' });
    const streams = clients.map((client) => client.open('Election.Observe'));
    for (const stream of streams) {
      stream.send({ name });
      stream.end();
    }
    await compareReplies(streams, 1);
    await compare('Election.Proclaim', { leader, value: 'b' });
    await compareReplies(streams, 2);
    await compare('Election.Campaign', { name, lease: 51, value: 'c' });
    await compareReplies(streams, 3);
    const waiting = compare('Election.Campaign', { name, lease: 52, value: 'd' });
    await untilQueued(name, 2);
    for (const wrong of [{ rev: 1 }, { key: 'observed/absent' }, { lease: 53 }])
      expect(await compare('Election.Proclaim', { leader: { ...leader, ...wrong } })).toHaveProperty('failure');
    expect(await compare('Election.Proclaim', {})).toHaveProperty('failure');
    await compare('Election.Resign', { leader: { ...leader, rev: 1 } });
    await compare('Lease.LeaseRevoke', { ID: 51 });
    await waiting;
    expect((await compareReplies(streams, 4)).map(({ kv }) => kv.value)).toEqual(['a', 'b', 'c', 'd']);
    expect(await compare('Election.Leader', { name })).toMatchObject({ kv: { value: 'd', lease: '52' } });
  });
});

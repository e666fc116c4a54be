import hotstuff from '@hypersync/mechanism-hotstuff';
import pbft from '@hypersync/mechanism-pbft';
import simpleBft from '@hypersync/mechanism-simple-bft';
import tendermint from '@hypersync/mechanism-tendermint';
import { Cluster, type ClusterMessage } from '@hypersync/testkit/log-cluster';
import { describe, expect, it } from 'vitest';

type TestCluster = Cluster<'total-order'>;

const IDS = ['a', 'b', 'c', 'd'];
const WRITE = { kind: 'append', value: Uint8Array.of(1) } as const;
/** A little more than two message delays. */
const ROUND_TRIP = 2500;

const isRead = ({ text }: ClusterMessage) => text.startsWith('read ');
const isReply = ({ text }: ClusterMessage) => text.startsWith('read reply');
/** The reported position is the last byte of a reply, as long as it is below 128. */
const reporting = (reply: ClusterMessage, voted: number) => ({
  ...reply,
  bytes: Uint8Array.of(...reply.bytes.subarray(0, -1), voted),
});
const valuesAt = (index: number) => ({ kind: 'values', position: { index } });

describe.each([
  ['pbft', pbft, {}],
  ['pbft with channel authentication', pbft, { authentication: 'channel' }],
  ['simple-bft', simpleBft, {}],
  ['tendermint', tendermint, {}],
  ['hotstuff', hotstuff, {}],
  ['three-chain hotstuff', hotstuff, { chainLength: 3 }],
])('linearizable reads under %s', (_, plugin, config) => {
  const start = (options = {}) => new Cluster(plugin, IDS, { config, ...options });
  const detail = (cluster: TestCluster, id: string) => cluster.site(id).mechanism.status().detail;

  function afterWrite(options = {}) {
    const cluster = start(options);
    cluster.propose('a', WRITE);
    cluster.run(100_000);
    cluster.log = [];
    return cluster;
  }

  /** Holds every message back, and returns the list that collects them. */
  function holdMessages(cluster: TestCluster): ClusterMessage[] {
    const held: ClusterMessage[] = [];
    cluster.passes = (message) => held.push(message) < 0;
    return held;
  }

  it('take one round trip, and neither sign nor write', () => {
    const cluster = afterWrite();
    const effects: unknown[] = [];
    for (const { mechanism } of cluster.sites.values()) {
      const step = mechanism.step.bind(mechanism);
      mechanism.step = (now, inputs) => {
        const result = step(now, inputs);
        effects.push(...result.persist, ...result.crypto);
        return result;
      };
    }
    for (const id of IDS) {
      const ticket = cluster.read(id);
      cluster.run(ROUND_TRIP);
      expect(cluster.outcome(id, ticket)).toMatchObject(valuesAt(1));
      expect(detail(cluster, id)).toMatchObject({ quorumReads: 1, orderedReads: 0 });
    }
    expect(effects).toEqual([]);
    expect(cluster.log).toHaveLength(4 * 6);
  });

  it('share the next round if they arrive during one', () => {
    const cluster = afterWrite();
    const [first, ...later] = Array.from({ length: 100 }, () => cluster.read('b'));
    cluster.run(ROUND_TRIP);
    expect(cluster.outcome('b', first!)).toMatchObject(valuesAt(1));
    expect(cluster.outcome('b', later[0]!)).toBeUndefined();
    cluster.run(ROUND_TRIP);
    expect(detail(cluster, 'b')['quorumReads']).toBe(100);
    expect(cluster.log).toHaveLength(2 * 6);
  });

  it.each([
    ['that only one member has decided', false],
    ['whose voters have restarted', true],
  ])('see a write %s, although a Byzantine voter denies it', (_title, restarts) => {
    const cluster = start();
    const held = holdMessages(cluster);
    cluster.propose('a', WRITE);
    const findDecider = () => IDS.find((id) => cluster.site(id).decisions.length > 0);
    while (findDecider() === undefined) {
      const message = held.shift();
      if (message === undefined) cluster.run(10_000);
      else if (message.from !== 'd' && message.to !== 'd') cluster.deliver(message);
    }
    // Of the quorum that "d" can reach, only one honest member knows of the write, and only from its own vote.
    const [honest, byzantine] = IDS.filter((id) => id !== 'd' && id !== findDecider());
    if (restarts) {
      cluster.crash(honest!);
      cluster.start(honest!);
    }
    held.length = 0;
    const ticket = cluster.read('d');
    for (const message of held) {
      if (!isRead(message) || ![honest, byzantine, 'd'].includes(message.to)) continue;
      cluster.deliver(isReply(message) && message.from === byzantine ? reporting(message, 0) : message);
    }
    expect(held.filter(isReply)).toHaveLength(2);
    expect(cluster.outcome('d', ticket)).toBeUndefined();
    cluster.heal();
    cluster.until(() => cluster.outcome('d', ticket) !== undefined);
    expect(cluster.outcome('d', ticket)).toMatchObject(valuesAt(1));
  });

  it('do not wait for a Byzantine member that reports too much', () => {
    const cluster = afterWrite();
    const held = holdMessages(cluster);
    const ticket = cluster.read('d');
    for (const message of held)
      cluster.deliver(isReply(message) && message.from === 'a' ? reporting(message, 127) : message);
    expect(cluster.outcome('d', ticket)).toMatchObject(valuesAt(1));
  });

  it('ignore replies to the queries of an earlier incarnation', () => {
    const cluster = afterWrite();
    cluster.read('d');
    cluster.run(ROUND_TRIP);
    const replies = cluster.log.filter(isReply);
    cluster.crash('d');
    cluster.partition(['a', 'b', 'c']);
    cluster.start('d');
    const ticket = cluster.read('d');
    for (const reply of replies) cluster.deliver(reply);
    expect(replies).toHaveLength(3);
    expect(cluster.outcome('d', ticket)).toBeUndefined();
  });

  it('are ordered when no quorum replies, and use quorums again later', () => {
    const cluster = afterWrite();
    cluster.passes = (message) => !isReply(message) || message.from === 'a';
    const first = cluster.read('d');
    cluster.run(600_000);
    expect(cluster.outcome('d', first)).toMatchObject(valuesAt(1));
    const second = cluster.read('d');
    cluster.run(100_000);
    expect(cluster.outcome('d', second)).toMatchObject(valuesAt(1));
    cluster.heal();
    cluster.run(2_000_000);
    cluster.read('d');
    cluster.run(ROUND_TRIP);
    expect(detail(cluster, 'd')).toMatchObject({ quorumReads: 1, orderedReads: 2 });
  });

  it('are rejected at a member that missed the end of the epoch', () => {
    const cluster = afterWrite();
    cluster.partition(['a', 'b', 'c']);
    for (const id of ['a', 'b']) cluster.stop(id);
    cluster.until(() => ['a', 'b', 'c'].every((id) => cluster.site(id).sealed !== null));
    cluster.heal();
    const ticket = cluster.read('d');
    cluster.until(() => cluster.outcome('d', ticket) !== undefined);
    expect(cluster.outcome('d', ticket)).toMatchObject({ kind: 'rejected', reason: 'sealed' });
  });

  it('are rejected as overloaded beyond maxPending', () => {
    const cluster = start({ config: { ...config, maxPending: 2 } });
    const tickets = [cluster.read('a'), cluster.read('a'), cluster.read('a')];
    cluster.run(2 * ROUND_TRIP);
    expect(tickets.map((ticket) => cluster.outcome('a', ticket)?.kind)).toEqual(['values', 'values', 'rejected']);
  });

  it('send no new kind of message before feature version 3', () => {
    const cluster = afterWrite({ featureVersion: 2 });
    const ticket = cluster.read('d');
    cluster.run(100_000);
    expect(cluster.outcome('d', ticket)).toMatchObject(valuesAt(1));
    expect(cluster.log.filter(isRead)).toEqual([]);
  });
});

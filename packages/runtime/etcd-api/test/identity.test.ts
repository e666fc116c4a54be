// @module-tag slow
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Node } from '@hypersync/host';
import { expect, it } from 'vitest';
import { inWorld } from '../../../../test/world/world.ts';
import { ClusterIdentity } from '../src/cluster/identity.ts';

const nodes = ['a', 'b', 'c', 'd'];

it('all members report one ID, and a term that grows with each leader and epoch but not with a rotation', async () => {
  const mechanisms = ['raft', 'paxos', 'pbft', 'hotstuff'];
  await inWorld({ mechanisms, nodes, identity: {} }, async (world) => {
    await world.node('a').readBarrier();
    const clusterId = BigInt(`0x${world.node('a').clusterId!.slice(0, 16)}`);
    const identities = nodes.map((id) => new ClusterIdentity(world.node(id), 1n));
    const sharedTerm = async (): Promise<bigint> => {
      await world.node('a').propose({ key: 'k', value: 'v' });
      await world.simulation.pass(500);
      const { raftTerm } = identities[0]!.current;
      for (const { current } of identities) expect(current).toEqual({ clusterId, raftTerm });
      return raftTerm;
    };
    for (const mechanism of mechanisms.slice(1)) {
      const first = await sharedTerm();
      await world.node(world.node('a').leader!).leadership.move();
      const second = await sharedTerm();
      expect(second).toBeGreaterThan(first);
      await world.migrate({ mechanism }, {});
      expect(await sharedTerm()).toBeGreaterThan(second);
    }
    expect([await sharedTerm(), await sharedTerm()]).toEqual([4_000_000_000n, 4_000_000_000n]);
  });
});

it('a Byzantine replica reports its former term after a restart, unless it is in another cluster', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'hypersync-term-'));
  const termAfterStart = (clusterId: string, term: number | null): bigint => {
    const descriptor = { faults: { model: 'byzantine' } };
    const node = { isMember: true, clusterId, epoch: { number: 1 }, leadership: { term }, descriptor };
    return new ClusterIdentity(node as Node, 1n, join(folder.path, 'term')).current.raftTerm;
  };
  expect(termAfterStart('aa', 3)).toBe(1_000_000_003n);
  await expect.poll(() => termAfterStart('aa', null)).toBe(1_000_000_003n);
  expect(termAfterStart('bb', null)).toBe(1_000_000_000n);
});

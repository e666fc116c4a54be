// @module-tag slow
import { expect, it } from 'vitest';
import { inWorld } from '../../host/test/migration/harness/world.ts';
import { ClusterIdentity } from '../src/cluster/identity.ts';

const nodes = ['a', 'b', 'c', 'd'];

it('all members report one ID, and a term that grows with each leader and epoch but not with a rotation', async () => {
  const mechanisms = ['raft', 'paxos', 'pbft', 'hotstuff'];
  await inWorld({ mechanisms, nodes, featureVersion: 4, identity: {} }, async (world) => {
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
}, 30_000);

it('a cluster without an ID reports what its released members do', async () => {
  await inWorld({ mechanisms: ['raft'], nodes, featureVersion: 3 }, async (world) => {
    await world.node('a').readBarrier();
    expect(new ClusterIdentity(world.node('a'), 7n).current).toEqual({ clusterId: 7n, raftTerm: 1n });
  });
});

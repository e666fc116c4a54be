/** @file Follows the manual's steps for a plugin that has passed every check, and crashes in a cluster all the same. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import type { MechanismPlugin } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { mechanismsAt } from '../../../../test/world/mechanisms.ts';
import { eventually, type Member } from '../../../../test/world/member.ts';
import { FOUR_NODES, inServedCluster, type ServedCluster } from '../../../../test/world/served-cluster.ts';

type Trigger = 'never' | 'message' | 'step';

/** A bug that shows once the test says so. */
class Bug {
  crashesOn: Trigger = 'never';
  readonly #error: HyperSyncError;

  constructor(error = new HyperSyncError(codes.pluginViolatedInterface, 'The plugin threw a RangeError.')) {
    this.#error = error;
  }

  readonly plugin = (plugin: MechanismPlugin): MechanismPlugin => ({
    ...plugin,
    create: (init, image) => {
      const replica = plugin.create(init, image);
      const step = replica.step.bind(replica);
      replica.step = (now, inputs) => {
        if (this.crashesOn === 'step' || inputs.some(({ t }) => t === this.crashesOn)) throw this.#error;
        return step(now, inputs);
      };
      return replica;
    },
  });
}

async function crash({ world, members }: ServedCluster, bug: Bug, trigger: Trigger): Promise<void> {
  // The oracle takes every failure of a node for a defect.
  world.isJudged = () => false;
  bug.crashesOn = trigger;
  await eventually(async () => {
    // Some mechanisms send nothing without a request.
    await Promise.allSettled(members.map(({ node }) => node.read('color', { timeoutMs: 100 })));
    for (const member of members)
      expect((await member.run('status')).stdout).toContain('keeps crashing on every member');
  });
}

/** Forces a new cluster on the first member, which the others join with empty data directories. */
async function recoverTo({ world, members }: ServedCluster, to: string, allowWeaker = false): Promise<void> {
  const [first, ...others] = members;
  for (const member of members) await member.kill();
  await world.recover(first.id, 'last-epoch', { to, allowWeaker });
  await first.start();
  for (const other of others) {
    world.forgetCluster(other.id);
    world.host(other.id).file = { ...world.host(other.id).file, mechanism: to, joins: true };
    await other.start();
  }
  for (const member of members) await member.untilConnected();
  expect(members.map(({ node }) => node.epoch.mechanism)).toEqual(members.map(() => to));
}

const valueAt = async (member: Member, key: string) => (await member.run('get', key)).stdout.trim();

it('a fixed version brings the cluster back with all its writes', async () => {
  const [bug, fixed] = [new Bug(), await mechanismsAt(['raft'])];
  await inServedCluster({ mechanisms: ['raft'], builds: { raft: bug } }, async (cluster) => {
    const [a, b] = cluster.members;
    await a.cli('put color blue');
    await crash(cluster, bug, 'message');
    const { code, stdout } = await b.run('status');
    expect([code === 0, stdout]).toEqual([false, expect.stringContaining('hyper-install upgrade')]);
    for (const member of cluster.members) {
      await member.stop();
      cluster.world.host(member.id).installed = fixed;
      await member.start();
    }
    await b.untilConnected();
    expect(await valueAt(b, 'color')).toBe('blue');
    expect((await b.cli('status')).running.crashingOn).toEqual([]);
  });
});

it('status names the members on which a plugin crashes, also on one where it works', () => {
  const bug = new Bug();
  return inServedCluster({ mechanisms: ['raft'], faulty: { n3: bug.plugin } }, async ({ members: [a] }) => {
    bug.crashesOn = 'message';
    await eventually(async () => expect((await a.cli('status')).running.crashingOn).toEqual(['n3']));
    expect((await a.run('status')).stdout).not.toContain('--force-new-cluster');
  });
});

it.for([
  ['crdt', 'raft'],
  ['merkle-tree', 'vector-clock'],
  ['vector-clock', 'quorum'],
  ['quorum', 'crdt'],
] as const)('a cluster leaves %s for %s with the writes of every member', ([id, to]) => {
  const bug = new Bug();
  return inServedCluster({ mechanisms: [id, to], builds: { [id]: bug } }, async (cluster) => {
    const [a, b, c] = cluster.members;
    await a.cli('put color blue');
    await cluster.world.simulation.pass(2000);
    cluster.world.separate([a.id]);
    await c.cli('put shape round');
    cluster.world.heal();
    await crash(cluster, bug, 'message');

    await c.cli('snapshot save c.snapshot --local');
    await recoverTo(cluster, to);
    expect([await valueAt(b, 'color'), await valueAt(b, 'shape')]).toEqual(['blue', '']);
    await a.cli('snapshot restore c.snapshot');
    await eventually(async () => expect(await valueAt(b, 'shape')).toBe('round'));
  });
});

it.for(['paxos', 'pbft'])('a cluster returns from %s with every write that a member has applied', (id) => {
  const bug = new Bug();
  return inServedCluster({ mechanisms: ['raft', id], nodes: FOUR_NODES, builds: { [id]: bug } }, async (cluster) => {
    const [a, b] = cluster.members;
    await a.cli('put color blue');
    await a.cli('migrate', 'start', '--to', id);
    const { revision } = await a.client.kv.put('shape', 'round');
    await cluster.world.simulation.pass(2000);
    await crash(cluster, bug, 'step');

    await a.cli('snapshot save a.snapshot --local');
    await a.kill();
    const refusal = { code: 'HS-2055', message: expect.stringContaining('lacks those since epoch 2 began') };
    await expect(cluster.world.recover(a.id, 'last-epoch', { to: 'raft', allowWeaker: false })).rejects.toMatchObject(
      refusal,
    );
    await recoverTo(cluster, 'raft', true);
    expect([await valueAt(b, 'color'), await valueAt(b, 'shape')]).toEqual(['blue', '']);
    expect((await b.client.kv.put('probe', '')).revision).toBeGreaterThan(revision);
    await a.cli('snapshot restore a.snapshot --exact');
    expect(await b.keys()).toEqual(['color', 'shape']);
  });
});

it('a recovery needs consent to convert typed values, and a backup keeps their types', () => {
  const bug = new Bug();
  return inServedCluster({ mechanisms: ['crdt', 'raft'], builds: { crdt: bug } }, async (cluster) => {
    const [a, b] = cluster.members;
    await a.cli('call counter.add key=visits amount=5');
    await crash(cluster, bug, 'message');
    await a.cli('snapshot save a.snapshot --local');
    expect(readFileSync(join(cluster.folder, 'a.snapshot'), 'utf8')).toContain('counter');
    await a.kill();
    const unasked = cluster.world.recover(a.id, 'last-epoch', { to: 'raft', allowWeaker: false });
    await expect(unasked).rejects.toThrow('loses: the types of 1 value');
    await recoverTo(cluster, 'raft', true);
    expect(await valueAt(b, 'visits')).toBe('5');
  });
});

it('a cluster can leave a plugin that breaks an invariant when it starts', async () => {
  const bug = new Bug(new HyperSyncError(codes.invariantBroken, 'A rule is broken.', { details: { plugin: 'paxos' } }));
  await inServedCluster({ mechanisms: ['raft', 'paxos'], builds: { paxos: bug } }, async (cluster) => {
    const [a, b] = cluster.members;
    await a.cli('put color blue');
    await a.cli('migrate start --to paxos');
    cluster.world.isJudged = () => false;
    bug.crashesOn = 'step';
    await recoverTo(cluster, 'raft', true);
    expect(await valueAt(b, 'color')).toBe('blue');
  });
});

it('a cluster whose plugin is no longer installed returns to the state that it was migrated with', async () => {
  const without = await mechanismsAt(['merkle-tree', 'gossip', 'pbft']);
  await inServedCluster({ mechanisms: ['raft', 'crdt'] }, async (cluster) => {
    const { world, members } = cluster;
    const [a, b] = members;
    await a.cli('put color blue');
    await a.cli('migrate start --to crdt --allow-weaker');
    for (const { id } of members) world.host(id).installed = without;
    await a.kill();
    for (const to of ['pbft', 'gossip'])
      await expect(world.recover(a.id, 'last-epoch', { to, allowWeaker: true })).rejects.toThrow('cannot start from');
    await recoverTo(cluster, 'merkle-tree', true);
    expect(await valueAt(b, 'color')).toBe('blue');
  });
});

import type { MechanismPlugin, NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../../../../test/strict.ts';
import type { Epoch } from '../src/epoch/epoch.ts';
import { MAX_LAG_MS } from '../src/health/head-history.ts';
import { commits, giveReadings, NODES } from './health/writes.ts';
import { MECHANISMS } from '../../../../test/world/mechanisms.ts';
import { inWorld, type World } from '../../../../test/world/world.ts';

const SETTLE_MS = 1500;

interface Scenario {
  readonly mechanism: string;
  /** The members fail in this order, one after the other. The last one is asked. */
  readonly weights: readonly number[];
  readonly config?: Epoch['config'];
}

/** These get every scenario. Outside the scheduled run, the others get one that shows whether they count weights. */
const IN_FULL = IS_LONG ? MECHANISMS : ['raft', 'pbft', 'crdt'];

const SCENARIOS: readonly Scenario[] = [
  ...MECHANISMS.map((mechanism) => ({ mechanism, weights: [1, 1, 1, 100] })),
  ...IN_FULL.flatMap((mechanism) => [
    { mechanism, weights: [1, 1, 1, 1] },
    { mechanism, weights: [100, 1, 1, 1] },
  ]),
  { mechanism: 'proof-of-stake', weights: [100, 1, 1, 1], config: { weighting: 'stake' } },
  { mechanism: 'proof-of-stake', weights: [1, 1, 1, 100], config: { weighting: 'stake' } },
  { mechanism: 'paxos', weights: [1, 1, 1, 1], config: { writeQuorum: 1 } },
  { mechanism: 'paxos', weights: [1, 1, 1, 1], config: { writeQuorum: 2 } },
  { mechanism: 'paxos', weights: [1, 1, 1, 1], config: { readQuorum: 1 } },
  { mechanism: 'quorum', weights: [1, 2, 3, 4], config: { writePercent: 70 } },
  { mechanism: 'quorum', weights: [1, 1, 1, 1], config: { faultyStores: 1 } },
  { mechanism: 'riemannian-barycenter', weights: [1, 1, 1, 1], config: { mode: 'iterate' } },
];

describe('reported health equals whether a write commits, for each number of failed members', () => {
  it.each(SCENARIOS)('$mechanism with weights $weights and settings $config', async (scenario) => {
    const { mechanism, weights, config = {} } = scenario;
    const member = (id: NodeId) => ({ weight: weights[NODES.indexOf(id)]! });
    await inWorld({ mechanisms: [mechanism], nodes: NODES, member, config, reporting: true }, async (world) => {
      const asked = world.node('d');
      await giveReadings(world);
      expect(await commits(asked)).toBe(true);
      for (const failing of [null, 'a', 'b', 'c']) {
        const before = asked.health;
        if (failing !== null) await crash(world, failing);
        await world.simulation.pass(SETTLE_MS);
        const { ready, mayStillFail } = asked.health;
        const works = await commits(asked);
        const seen = { failing, ready, hasQuorum: mayStillFail >= 0 };
        expect(seen).toEqual({ failing, ready: works, hasQuorum: works });
        expect(works || before.mayStillFail <= 0, 'a failure that was reported as tolerable is tolerated').toBe(true);
      }
    });
  });
});

async function crash(world: World, id: NodeId): Promise<void> {
  world.kill(id);
  await world.node(id).stop({ drainMs: 0 });
}

const stateOf = (world: World, id: NodeId, seenBy: NodeId) =>
  world.node(seenBy).health.members.find((member) => member.id === id)!;

describe.each(IN_FULL)('%s', (mechanism) => {
  const options = { mechanisms: [mechanism], nodes: NODES, reporting: true } as const;

  it('excludes a member restored from an old copy, and every member counts it as down', async () => {
    // The oracle rejects any failure of a member that is not declared faulty.
    await inWorld({ ...options, faulty: { d: (plugin) => plugin } }, async (world) => {
      await giveReadings(world);
      expect(await commits(world.node('d'))).toBe(true);
      const putBack = await world.copyLog('d');
      for (let i = 0; i < 2; i++) expect(await commits(world.node('d'))).toBe(true);
      await world.simulation.pass(SETTLE_MS);
      const { mayStillFail } = world.node('a').health;
      await crash(world, 'd');
      // The others store the length of its log when it disconnects, and must remember that across a restart.
      await world.simulation.pass(SETTLE_MS);
      for (const id of ['a', 'b', 'c']) await world.restart(id);
      putBack();
      await world.restart('d').catch((thrown: unknown) => expect(thrown).toMatchObject({ code: 'HS-2024' }));
      await world.simulation.pass(SETTLE_MS);

      expect(world.node('d').health).toMatchObject({
        ready: false,
        reason: { kind: 'not-running', message: expect.stringContaining('HS-2024') },
      });
      expect(await commits(world.node('a'))).toBe(true);
      await world.simulation.pass(SETTLE_MS);
      for (const id of ['a', 'b', 'c']) {
        expect(stateOf(world, 'd', id)).toMatchObject({
          state: 'failed',
          problem: expect.stringContaining('old copy'),
        });
        expect(world.node(id).health).toMatchObject({ ready: true, mayStillFail: mayStillFail - 1 });
      }
    });
  });

  it('counts a member as up again after it has crashed and caught up on an idle cluster', async () => {
    await inWorld(options, async (world) => {
      await giveReadings(world);
      expect(await commits(world.node('d'))).toBe(true);
      await world.simulation.pass(SETTLE_MS);
      await crash(world, 'd');
      expect(await commits(world.node('a'))).toBe(true);
      await world.restart('d');
      await world.simulation.pass(2 * MAX_LAG_MS);
      for (const id of NODES)
        expect([world.node(id).health.ready, stateOf(world, 'd', id).state]).toEqual([true, 'up']);
    });
  });
});

it('counts a connected member as behind while it applies nothing, as does the member itself', async () => {
  let isDeaf = false;
  const deafened = (honest: MechanismPlugin): MechanismPlugin => ({
    ...honest,
    create(init, image) {
      const mechanism = honest.create(init, image);
      const step = mechanism.step.bind(mechanism);
      mechanism.step = (now, inputs) => step(now, isDeaf ? inputs.filter(({ t }) => t !== 'message') : inputs);
      return mechanism;
    },
  });
  await inWorld({ mechanisms: ['raft'], nodes: NODES, reporting: true, faulty: { d: deafened } }, async (world) => {
    expect(await commits(world.node('d'))).toBe(true);
    isDeaf = true;
    for (let i = 0; i < 3; i++) expect(await commits(world.node('a'))).toBe(true);
    await world.simulation.pass(MAX_LAG_MS + SETTLE_MS);
    for (const id of NODES) expect(stateOf(world, 'd', id)).toMatchObject({ state: 'behind', lag: 3 });
    expect(world.node('a').health).toMatchObject({ ready: true, mayStillFail: 0 });
    expect(world.node('d').health.reason).toEqual({
      kind: 'behind',
      message: 'Node "d" is behind the cluster: it has yet to apply 3 decisions.',
    });
    isDeaf = false;
    await world.simulation.pass(SETTLE_MS);
    for (const id of NODES) expect(world.node(id).health).toMatchObject({ ready: true, mayStillFail: 1 });
  });
});

it('counts a connected member as behind while it cannot enter the epoch that the others are in', async () => {
  const faulty = { d: (plugin: MechanismPlugin) => plugin };
  await inWorld({ mechanisms: ['raft'], nodes: NODES, reporting: true, faulty }, async (world) => {
    expect(await commits(world.node('d'))).toBe(true);
    world.separate(['d']);
    await world.node('a').migration.start({ mechanism: 'raft' });
    const freeSpace = world.fillDisk('d');
    world.heal();
    await world.simulation.pass(2 * SETTLE_MS);
    expect(stateOf(world, 'd', 'a').state).not.toBe('up');
    expect([world.node('a').health.mayStillFail, world.node('d').health.ready]).toEqual([0, false]);
    freeSpace();
    await world.simulation.pass(4 * MAX_LAG_MS);
    for (const id of NODES) expect(world.node(id).health).toMatchObject({ ready: true, mayStillFail: 1 });
  });
});

it('uses the quorum status of the leader when a follower reaches only the leader', async () => {
  const nodes = [...NODES, 'e'];
  await inWorld({ mechanisms: ['raft'], nodes, reporting: true }, async (world) => {
    expect(await commits(world.node('a'))).toBe(true);
    const [follower, ...others] = nodes.filter((id) => id !== world.node('a').leader) as [NodeId, ...NodeId[]];
    for (const other of others) world.cut(follower, other);
    await world.simulation.pass(SETTLE_MS);
    expect(world.node(follower).health).toMatchObject({ ready: true, mayStillFail: 0 });
    expect(await commits(world.node(follower))).toBe(true);
  });
});

it('reports the removal of a member before any other problem', async () => {
  await inWorld({ mechanisms: ['raft'], nodes: NODES, reporting: true }, async (world) => {
    const { epoch, migration } = world.node('a');
    await migration.start({ mechanism: 'raft', members: epoch.members.slice(0, 3) });
    await world.simulation.pass(2 * SETTLE_MS);
    expect(world.node('d').health.reason).toMatchObject({ kind: 'removed' });
  });
});

it('names the target of a migration on every member, with the members that are ready', async () => {
  await inWorld({ mechanisms: ['pbft', 'raft'], nodes: NODES, reporting: true }, async (world) => {
    await commits(world.node('a'));
    await crash(world, 'd');
    // One request does not authorize the migration of a Byzantine cluster, so it stays pending.
    const pending = world.node('a').migration.start({ mechanism: 'raft' }, { allowWeaker: true, timeoutMs: 4000 });
    const outcome = pending.catch((thrown: unknown) => thrown);
    await world.simulation.pass(SETTLE_MS);
    const members = NODES.map((id) => ({ id, ready: id !== 'd' }));
    for (const id of ['a', 'b'])
      expect(world.node(id).migrationTarget).toEqual({ epoch: 2, mechanism: 'raft', members });
    expect(await outcome).toBeInstanceOf(Error);
  });
});

it.each(['hotstuff', 'proof-of-stake', 'simple-bft', 'tendermint'])(
  '%s reports no event when its leader rotates',
  async (mechanism) => {
    await inWorld({ mechanisms: [mechanism], nodes: NODES }, async (world) => {
      const node = world.node('a');
      const leaders = new Set<NodeId | null>();
      world.onEvent = () => void leaders.add(node.leader);
      for (let i = 0; i < 4; i++) await commits(node);
      expect(leaders.size).toBeGreaterThan(1);
      expect(node.record.count('leader')).toBe(0);
    });
  },
);

import { Prng } from '@hypersync/consensus-kit';
import { requiredAuthorizers } from '../../src/migration/compatibility.ts';
import { assertOneHistory, assertSameGenesis, IN_TIME_MS } from '../migration/guarantees.ts';
import { Load } from '../../../../../test/world/load.ts';
import { ORDERED } from '../../../../../test/world/mechanisms.ts';
import { STATES } from '../../../../../test/world/states.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';
import type { Conditions, Simulated } from '../../../../../test/world/simulation.ts';
import { clusterIds, NETWORKED, ready } from './cluster.ts';

const NODES = ['a', 'b', 'c', 'd'];
/** The time allowed for a member to return once the others are a quorum. Mechanisms have backed off by then. */
const RETURN_MS = 30_000;

/**
 * Wipes each member of a cluster under load, at a random step of a change of epoch. Other members may crash or be cut
 * off meanwhile, and the member may be wiped again while it is readmitted. Throws if a guarantee is violated.
 */
export function wipes(
  conditions: Conditions,
  between?: readonly string[],
): Promise<Simulated<{ readonly epochs: number }>> {
  const random = new Prng(conditions.seed, 2);
  const mechanisms = between ?? random.sample(ORDERED, 2);
  const identity = { hasFiles: random.chance(3, 4) };
  return inWorld(
    { ...conditions, ...STATES.store, ...NETWORKED, identity, mechanisms, nodes: NODES },
    async (world) => {
      await ready(world, 'abcd');
      const { clusterId } = world.node('a');
      const load = new Load(world, NODES, { pauseMs: 400, reads: true });
      for (const id of random.shuffle(NODES)) {
        await Promise.all([wipe(world, id), changeEpoch(world, random.pick(mechanisms))]);
        await ready(world, 'abcd', RETURN_MS);
      }
      await load.end();
      await Promise.all(NODES.map((id) => world.node(id).propose({ key: id, value: 'v' }, { timeoutMs: RETURN_MS })));
      assertSameGenesis(world, NODES);
      await assertOneHistory(world, NODES, [...load.acknowledged, ...NODES]);
      if (clusterIds(world, 'abcd').join() !== clusterId) throw new Error('the cluster ID has changed');
      return { epochs: world.node('a').epoch.number };
    },
  );
}

async function changeEpoch(world: World, mechanism: string): Promise<void> {
  const { descriptor, epoch } = world.node('a');
  const asked = world.simulation.random.sample(NODES, requiredAuthorizers(descriptor, epoch.members, epoch.config));
  const options = { allowWeaker: true, timeoutMs: IN_TIME_MS };
  await Promise.allSettled(asked.map((id) => world.node(id).migration.start({ mechanism }, options)));
}

async function wipe(world: World, victim: string): Promise<void> {
  const { simulation } = world;
  const { random } = simulation;
  const pause = (): Promise<void> => simulation.pass(random.nextInt(random.pick([10, 300, 3000])));
  for (let left = random.pick([1, 1, 2]); left > 0; left--) {
    const others = NODES.filter((id) => id !== victim);
    const crashed = random.sample(others, random.pick([0, 0, 1, 3]));
    await atStepOfChange(world, () => {
      world.wipe(victim, random.pick(['disk', 'host'] as const));
      for (const id of crashed) world.kill(id);
      if (random.chance(1, 4)) world.separate([random.pick(others)]);
    });
    const restarts = [victim, ...crashed].map((id) => pause().then(() => world.restart(id)));
    await Promise.all([...restarts, pause().then(() => world.heal())]);
  }
}

/** Acts when a member stores, opens or announces an epoch, or after a timeout. */
async function atStepOfChange(world: World, act: () => void): Promise<void> {
  let steps = world.simulation.random.nextInt(48);
  world.onBoundary = (_node, what, about) => {
    const isOfChange = /epoch|log|cluster file/.test(what) || ['prepare', 'ready', 'at'].includes(about ?? '');
    if (isOfChange && steps-- === 0) act();
  };
  await world.notifier.until(() => steps < 0, 4000);
  world.onBoundary = () => {};
  if (steps >= 0) act();
}

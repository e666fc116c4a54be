import type { NodeId } from '@hypersync/interface';
import type { MigrationTarget } from '../../src/migration/coordinator.ts';
import { Load } from '../../../../../test/world/load.ts';
import { assertOneHistory, assertSameGenesis, IN_TIME_MS } from './guarantees.ts';
import type { Simulated } from '../../../../../test/world/simulation.ts';
import { featuresFor, isRaise, stateOptions, type StateConditions } from '../../../../../test/world/states.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const NODES: readonly NodeId[] = ['a', 'b', 'c', 'd'];

/** While a member is down, this mechanism needs many slots to finalize a block. */
const SLOW = { mechanism: 'proof-of-stake', timeoutMs: 4 * IN_TIME_MS };

export interface Rounds {
  readonly migrations: number;
  /** The number of member crashes. */
  readonly crashes: number;
  /** The numbers of acknowledged commands, answered reads, and replayed messages of earlier epochs. */
  readonly acknowledged: number;
  readonly reads: number;
  readonly outdated: number;
  /** For each migration, the longest time without an acknowledged command, in simulated ms, in ascending order. */
  readonly gaps: readonly number[];
}

/**
 * Migrates a cluster back and forth under load, while members crash and messages of earlier epochs are replayed. Throws
 * if a guarantee is violated (M1 to M7, M12 and M14 in README.md).
 */
export function runRounds(
  between: readonly string[],
  migrations: number,
  conditions: StateConditions,
): Promise<Simulated<Rounds>> {
  const options = { ...conditions, mechanisms: between, nodes: NODES, ...stateOptions(conditions) };
  return inWorld(options, async (world) => {
    const timeout = between.includes(SLOW.mechanism) ? { timeoutMs: SLOW.timeoutMs } : {};
    const load = new Load(world, NODES, { pauseMs: 10, reads: true, ...timeout });
    await world.waitFor(() => load.acknowledged.length > 0, IN_TIME_MS, 'nothing is acknowledged');
    const gaps: number[] = [];
    let [crashes, outdated] = [0, 0];
    for (let epoch = 2; epoch <= migrations + 1; epoch++) {
      const start = world.simulation.ms;
      await move(world, load, epoch, { mechanism: between[(epoch - 1) % 2]!, ...featuresFor(conditions) });
      gaps.push(load.gapSince(start));
      for (const id of NODES.filter((one) => world.isDead(one))) {
        crashes++;
        await world.restart(id);
      }
      const isThere = (id: NodeId): boolean => world.node(id).epoch.number === epoch;
      await world.waitFor(() => NODES.every(isThere), IN_TIME_MS, `not everybody is in epoch ${epoch}`);
      for (const sent of world.sentMessages.splice(0).filter(({ channel }) => channel < epoch)) {
        world.replayMessage(sent, epoch);
        outdated++;
      }
      assertSameGenesis(world, NODES);
    }
    await load.end();
    await assertOneHistory(world, NODES, load.acknowledged);
    const { acknowledged, reads } = load;
    return {
      migrations,
      crashes,
      acknowledged: acknowledged.length,
      reads,
      outdated,
      gaps: gaps.sort((a, b) => a - b),
    };
  });
}

/**
 * Migrates and waits for acknowledged commands in the next epoch. With probability 1/2, a member crashes at a random
 * step.
 */
async function move(world: World, load: Load, epoch: number, target: MigrationTarget): Promise<void> {
  const { random } = world.simulation;
  const victim = random.chance(1, 2) && !isRaise(world.node('a'), target) ? random.pick(NODES) : null;
  let steps = random.nextInt(60);
  world.onBoundary = (node) => {
    if (node === victim && steps-- === 0) world.kill(victim);
  };
  const others = NODES.filter((id) => id !== victim).map((id) => world.node(id));
  const arrived = (): boolean => others.every((node) => node.epoch.number === epoch);
  for (const node of others.slice(0, 2)) node.migration.start(target, { allowWeaker: true }).catch(() => {});
  await world.waitFor(arrived, IN_TIME_MS, `epoch ${epoch} of ${target.mechanism} does not begin`);
  const there = load.acknowledged.length;
  const goesOn = (): boolean =>
    load.acknowledged.length > there + 2 && others.every(({ migration }) => migration.phase !== 'sealing');
  const withinMs = target.mechanism === SLOW.mechanism ? SLOW.timeoutMs : IN_TIME_MS;
  await world.waitFor(goesOn, withinMs, `nothing is acknowledged in epoch ${epoch}`);
  world.onBoundary = () => {};
}

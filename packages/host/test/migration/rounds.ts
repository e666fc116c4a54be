import type { NodeId } from '@hypersync/interface';
import { Ledger } from './command-ledger.ts';
import { Load } from './load.ts';
import { demandOneHistory, demandSameBeginnings, IN_TIME_MS } from './guarantees.ts';
import type { Conditions, Simulated } from './simulation.ts';
import { inWorld, type World } from './world.ts';

const NODES: readonly NodeId[] = ['a', 'b', 'c', 'd'];

export interface Rounds {
  readonly migrations: number;
  /** Members that died meanwhile and came back. */
  readonly deaths: number;
  /** Commands that were acknowledged, reads that were answered, messages of earlier epochs that were said again. */
  readonly acknowledged: number;
  readonly reads: number;
  readonly outdated: number;
  /** The longest time without an acknowledged command in each migration, simulated milliseconds, ascending. */
  readonly gaps: readonly number[];
}

/**
 * A cluster that goes from one mechanism to another and back, under load, while members die and messages of earlier epochs come again.
 * Throws when a promise of a migration is broken (M1 to M7, M12 and M14 of README.md).
 */
export function goRounds(
  between: readonly string[],
  migrations: number,
  conditions: Conditions,
): Promise<Simulated<Rounds>> {
  const options = { ...conditions, mechanisms: between, nodes: NODES, machine: () => new Ledger() };
  return inWorld(options, async (world) => {
    const load = new Load(world, NODES, { pauseMs: 10, reads: true });
    await world.demand(() => load.acknowledged.length > 0, IN_TIME_MS, 'nothing is acknowledged');
    const gaps: number[] = [];
    let [deaths, outdated] = [0, 0];
    for (let epoch = 2; epoch <= migrations + 1; epoch++) {
      const start = world.simulation.ms;
      await move(world, load, epoch, between[(epoch - 1) % 2]!);
      gaps.push(load.gapSince(start));
      for (const id of NODES.filter((one) => world.isDead(one))) {
        deaths++;
        await world.restart(id);
      }
      const isThere = (id: NodeId): boolean => world.node(id).epoch.number === epoch;
      await world.demand(() => NODES.every(isThere), IN_TIME_MS, `not everybody is in epoch ${epoch}`);
      for (const letter of world.letters.splice(0).filter(({ channel }) => channel < epoch)) {
        world.sayAgain(letter, epoch);
        outdated++;
      }
      demandSameBeginnings(world, NODES);
    }
    await load.end();
    await demandOneHistory(world, NODES, load.acknowledged);
    const { acknowledged, reads } = load;
    return { migrations, deaths, acknowledged: acknowledged.length, reads, outdated, gaps: gaps.sort((a, b) => a - b) };
  });
}

/** Until commands are acknowledged in the next epoch. Every other time a member is to die at some step. */
async function move(world: World, load: Load, epoch: number, mechanism: string): Promise<void> {
  const { random } = world.simulation;
  const victim = random.chance(1, 2) ? random.pick(NODES) : null;
  let steps = random.nextInt(60);
  world.onBoundary = (node) => {
    if (node === victim && steps-- === 0) world.kill(victim);
  };
  const others = NODES.filter((id) => id !== victim).map((id) => world.node(id));
  const arrived = (): boolean => others.every((node) => node.epoch.number === epoch);
  for (const node of others.slice(0, 2)) node.migration.start({ mechanism }, { allowWeaker: true }).catch(() => {});
  await world.demand(arrived, IN_TIME_MS, `epoch ${epoch} of ${mechanism} does not begin`);
  const there = load.acknowledged.length;
  const goesOn = (): boolean =>
    load.acknowledged.length > there + 2 && others.every(({ migration }) => migration.phase !== 'sealing');
  await world.demand(goesOn, IN_TIME_MS, `nothing is acknowledged in epoch ${epoch}`);
  world.onBoundary = () => {};
}

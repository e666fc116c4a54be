import type { NodeId } from '@hypersync/interface';
import { commandsOf } from '../../../../../test/world/states.ts';
import type { World } from '../../../../../test/world/world.ts';

/** M12: the time limit for a connected quorum to migrate, and for a returning member to catch up, in simulated ms. */
export const IN_TIME_MS = 5_000;

/** Checks M5 after all writes have stopped. Each write must have had its own key. */
export async function assertOneHistory(
  world: World,
  nodes: readonly NodeId[],
  acknowledged: readonly string[],
): Promise<void> {
  const commands = (id: NodeId): readonly string[] | null => commandsOf(world.node(id));
  const agree = (): boolean => new Set(nodes.map((id) => commands(id)?.join() ?? id)).size === 1;
  await world.waitFor(agree, IN_TIME_MS, 'members do not hold the same commands');
  world.oracle.history(commands(nodes[0]!)!, acknowledged);
}

/** Checks that members in the same epoch eventually keep no earlier epoch. */
export function assertOnlyCurrentEpoch(world: World, nodes: readonly NodeId[]): Promise<void> {
  const isTidy = (id: NodeId): boolean => Math.min(...world.epochsOf(id)) === world.node(id).epoch.number;
  return world.waitFor(() => nodes.every(isTidy), IN_TIME_MS, 'an earlier epoch is not dropped');
}

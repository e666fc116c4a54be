import { sha512Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { encodeGenesis } from '../../src/epoch/epoch.ts';
import type { Ledger } from './command-ledger.ts';
import type { World } from './world.ts';

/** M12: what a connected quorum may take for a migration, and a member that is back for following it; simulated milliseconds. */
export const IN_TIME_MS = 5_000;

/** M3, for members that are in the same epoch. */
export function demandSameBeginnings(world: World, nodes: readonly NodeId[]): void {
  world.judge.sameBeginnings(nodes.map((id) => sha512Hex(encodeGenesis(world.node(id).member.genesis))));
}

/** M5, once nobody writes any more; for members with a `Ledger`. */
export async function demandOneHistory(
  world: World,
  nodes: readonly NodeId[],
  acknowledged: readonly string[],
): Promise<void> {
  const commands = (id: NodeId): readonly string[] => (world.node(id).member.state.machine as Ledger).commands;
  const agree = (): boolean => new Set(nodes.map((id) => commands(id).join())).size === 1;
  await world.demand(agree, IN_TIME_MS, 'members do not hold the same commands');
  world.judge.history(commands(nodes[0]!), acknowledged);
}

/** Once all are in the same epoch: whatever a member went through on its way, it keeps none of those before. */
export function demandLastEpochOnly(world: World, nodes: readonly NodeId[]): Promise<void> {
  const isTidy = (id: NodeId): boolean => Math.min(...world.epochsOf(id)) === world.node(id).epoch.number;
  return world.demand(() => nodes.every(isTidy), IN_TIME_MS, 'an earlier epoch is not dropped');
}

import type { Member, NodeId } from '@hypersync/interface';
import { WeightedVotingSystem } from './weighted-voting-system.ts';

/**
 * Returns the capped weight of each member while all have the same reputation and uptime, in parts per million. Members
 * with equal stakes are all rounded down, because an extra millionth would make exactly two thirds of them a quorum.
 *
 * @param stakes The members, whose `weight` is their stake.
 */
export function capStakes(stakes: readonly Member[]): ReadonlyMap<NodeId, number> {
  const voting = new WeightedVotingSystem({ minimumStake: 1n });
  for (const { id, weight } of stakes) voting.registerNode(id, BigInt(weight));
  const equals = Map.groupBy(voting.calculateWeights(), ({ stake }) => stake);
  return new Map(
    [...equals.values()].flatMap((group) => {
      const lowest = Math.min(...group.map(({ weight }) => weight));
      return group.map(({ nodeId }) => [nodeId, lowest] as const);
    }),
  );
}

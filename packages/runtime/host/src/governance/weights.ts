import { DEFAULT_WEIGHTS, WeightedVotingSystem, WHOLE } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';

/** The inputs of a member's voting weight. Reputation and uptime are in parts per million. */
export interface WeightInputs {
  readonly id: NodeId;
  readonly stake: bigint;
  readonly reputation: number;
  readonly uptime: number;
}

/**
 * Returns the capped voting weights, in parts per million and at least 1. Members that should have equal weights are
 * all rounded down, because one extra millionth would let exactly two thirds of them form a quorum.
 */
export function votingWeights(members: readonly WeightInputs[]): ReadonlyMap<NodeId, number> {
  const voting = new WeightedVotingSystem({ minimumStake: 1n });
  for (const { id, stake, reputation, uptime } of members) {
    voting.registerNode(id, stake > 0n ? stake : 1n);
    voting.updateReputation(id, reputation);
    voting.updateUptime(id, uptime);
  }
  // If the members' caps add up to at most the whole, all members should have equal weights, whatever their inputs.
  const areAllCapped = members.length * DEFAULT_WEIGHTS.cap <= WHOLE;
  const equals = Map.groupBy(voting.calculateWeights(), ({ stake, reputation, uptime }) =>
    areAllCapped ? '' : `${stake} ${reputation} ${uptime}`,
  );
  return new Map(
    [...equals.values()].flatMap((group) => {
      const lowest = Math.min(...group.map(({ weight }) => weight));
      return group.map(({ nodeId }) => [nodeId, Math.max(1, lowest)] as const);
    }),
  );
}

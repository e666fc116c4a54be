import type { NodeId } from '@hypersync/interface';
import type { WeightTable } from '@hypersync/consensus-kit';

/** One member's vote on a proposal. */
export interface Vote {
  readonly nodeId: NodeId;
  readonly choice: 'yes' | 'no' | 'abstain';
}

/** The weighted tally of a vote. */
export interface VoteResult {
  /** The weight of the yes votes, in parts per million of the total, like the next three fields. */
  readonly yes: number;
  readonly no: number;
  readonly abstain: number;
  readonly total: number;
  /** `accepted` if more than two thirds voted yes, `rejected` if that is no longer possible, otherwise `open`. */
  readonly outcome: 'accepted' | 'rejected' | 'open';
  /** Members that cast conflicting votes, sorted by ID. Their votes do not count. */
  readonly equivocators: readonly NodeId[];
  /** The number of votes from non-members, which have no voting weight. */
  readonly strangers: number;
}

/**
 * Tallies votes in linear time, counting each member once. Acceptance needs strictly more than two thirds of the total
 * weight, not of the votes cast.
 */
export function tallyVotes(table: WeightTable, votes: Iterable<Vote>): VoteResult {
  const choices = new Map<NodeId, Vote['choice'] | 'both'>();
  let nonMembers = 0;
  for (const { nodeId, choice } of votes) {
    if (!table.has(nodeId)) {
      nonMembers++;
      continue;
    }
    const earlier = choices.get(nodeId);
    choices.set(nodeId, earlier === undefined || earlier === choice ? choice : 'both');
  }
  const sums = { yes: 0, no: 0, abstain: 0, both: 0 };
  const equivocators: NodeId[] = [];
  for (const [nodeId, choice] of choices) {
    sums[choice] += table.weightOf(nodeId);
    if (choice === 'both') equivocators.push(nodeId);
  }
  const reachable = table.total - sums.no - sums.abstain - sums.both;
  const unlessAccepted = table.isByzantineQuorum(reachable) ? 'open' : 'rejected';
  const outcome = table.isByzantineQuorum(sums.yes) ? 'accepted' : unlessAccepted;
  const { yes, no, abstain } = sums;
  return { yes, no, abstain, total: table.total, outcome, equivocators: equivocators.sort(), strangers: nonMembers };
}

/**
 * @file The founders choose the cluster's ID by single-decree Paxos. There are no requests: each founder reports its
 * durable vote, and reacts to the votes of the others.
 */
import { toHex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { NO_VOTE, compareBallots, decodeVote, type Ballot, type Vote } from './ballots.ts';
import type { Lifecycle, Memory } from './state.ts';
import { isRandomId } from '../epoch/identity.ts';

/** What one founder knows about the votes of all founders. */
export interface Votes {
  readonly self: NodeId;
  /** The last known vote of each founder, including this one. */
  readonly votes: ReadonlyMap<NodeId, Vote>;
  readonly isQuorum: (founders: readonly NodeId[]) => boolean;
}

/** Decodes a vote from hex. Returns null if the text is not a vote on a cluster ID. */
export function parseVote(hex: string): Vote | null {
  try {
    const vote = decodeVote(Buffer.from(hex, 'hex'));
    return vote.accepted === null || isRandomId(toHex(vote.accepted.ending)) ? vote : null;
  } catch (thrown) {
    if (thrown instanceof RangeError) return null;
    throw thrown;
  }
}

/** Returns the cluster ID that a founder has accepted, or null if it has accepted none. */
export function acceptedId({ accepted }: Vote): string | null {
  return accepted === null ? null : toHex(accepted.ending);
}

/** Returns the ID that this founder has accepted, if a quorum has accepted it in the same ballot. */
export function chosenId({ self, votes, isQuorum }: Votes): string | null {
  const own = votes.get(self)!;
  const agreeing = [...votes].filter(
    ([, vote]) => isSame(vote.accepted?.ballot, own.accepted?.ballot) && acceptedId(vote) === acceptedId(own),
  );
  return isQuorum(agreeing.map(([id]) => id)) ? acceptedId(own) : null;
}

/**
 * Returns this founder's vote after it has reacted to the others. If there is nothing to do, the result is the same
 * object as before.
 */
export function nextVote({ self, votes, isQuorum }: Votes, newId: () => Uint8Array): Vote {
  const own = votes.get(self)!;
  const promised = highestBallot(votes);
  if (isSame(own.accepted?.ballot, promised)) return own;

  const accepted = [...votes.values()].flatMap((vote) => vote.accepted ?? []);
  const latest = accepted.sort((a, b) => compareBallots(a.ballot, b.ballot)).at(-1);
  // An acceptance in the highest ballot stands for Paxos's accept request, and a promise for its prepare request.
  if (latest !== undefined && isSame(latest.ballot, promised)) return { ...own, promised, accepted: latest };
  if (!isSame(own.promised, promised)) return { ...own, promised };

  // With a quorum of promises, the proposer takes the ID of the latest accepted ballot, or a new ID if there is none.
  const promisers = [...votes].filter(([, vote]) => isSame(vote.promised, promised)).map(([id]) => id);
  if (promised.proposer !== self || !isQuorum(promisers)) return own;
  return { ...own, accepted: { ballot: promised, ending: latest?.ending ?? newId() } };
}

/** Returns the vote with which this founder starts a ballot. */
export function newBallot({ self, votes }: Votes): Vote {
  return { ...votes.get(self)!, promised: { round: highestBallot(votes).round + 1, proposer: self } };
}

function highestBallot(votes: Votes['votes']): Ballot {
  const promises = [...votes.values()].map(({ promised }) => promised);
  return promises.sort(compareBallots).at(-1)!;
}

function isSame(a: Ballot | undefined, b: Ballot | undefined): boolean {
  return a !== undefined && b !== undefined && compareBallots(a, b) === 0;
}

const storedVotes = new WeakMap<Memory['identity'], Vote>();
const voteIn = ({ foundingVote }: Memory['identity']): Vote =>
  (foundingVote === null ? null : parseVote(foundingVote)) ?? NO_VOTE;

/**
 * Returns the node's durable vote on the cluster's ID. The other founders must never see a vote that is not durable.
 */
export function foundingVoteOf({ saved: { identity } }: Lifecycle): Vote {
  return storedVotes.getOrInsertComputed(identity, voteIn);
}

import { sameBytes } from '@hypersync/consensus-kit';
import { decodeStatement, isSameVote, type Statement } from '../chain/certificate.ts';

/** Maximum size of a signed statement, in bytes. */
export const MAX_PAYLOAD = 64;

/**
 * The kinds of provable misbehavior. Each is a pair of statements that no honest member signs:
 * - `double-proposal` and `double-vote`: two different proposals or votes in one round.
 * - `forgotten-lock`: a vote, and a timeout in the same or a later round that reports a highest QC below the voted
 *   block's QC. This is how a fork could pass a view change. It also covers a vote that violates the lock set by an
 *   earlier vote.
 *
 * The two payloads suffice as proof, in either order, because their signatures cover the epoch and the member list.
 */
export type Offence = 'double-proposal' | 'double-vote' | 'forgotten-lock';

/** Returns the offense committed by signing both payloads, or null if an honest member may sign both. */
export function offenceOf(first: Uint8Array, second: Uint8Array): Offence | null {
  const [a, b] = [decodeStatement(first), decodeStatement(second)];
  if (a === null || b === null) return null;
  if (a.kind === 'proposal' && b.kind === 'proposal') {
    return a.round === b.round && !sameBytes(a.id, b.id) ? 'double-proposal' : null;
  }
  if (a.kind === 'vote' && b.kind === 'vote' && a.round === b.round) return isSameVote(a, b) ? null : 'double-vote';
  return violatesLock(a, b) || violatesLock(b, a) ? 'forgotten-lock' : null;
}

function violatesLock(vote: Statement, later: Statement): boolean {
  if (vote.kind !== 'vote' || later.kind === 'proposal') return false;
  if (later.kind === 'timeout') return vote.round <= later.round && vote.parentRound > later.highRound;
  return vote.round < later.round && vote.lockRound > later.parentRound;
}

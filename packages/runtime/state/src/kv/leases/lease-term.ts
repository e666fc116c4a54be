import type { NodeId } from '@hypersync/interface';
import type { LeaseActor } from '@hypersync/kv-model';
import type { LeaseVoters } from './lease-ages.ts';

/** The owner and the lifetime of a lease, or of the claim on a lock that was taken with it. */
export interface LeaseTerm {
  readonly id: number;
  /** The `owner` of the actor that granted it. It is empty if there was none, as always at feature version 2. */
  owner: string;
  readonly ttlSeconds: number;
  /**
   * The number of this lease's last grant or renewal, counted over the whole table. A vote to expire the lease must
   * name this number, so a late vote affects neither a renewed lease nor a new lease with the same ID.
   */
  renewals: number;
  /** The members that have found it expired since the last renewal. */
  votes: readonly NodeId[];
  /** The time since the last grant or renewal on which the members have agreed, in ms. It is 0 at feature version 2. */
  ageMs: number;
  /** When it was last granted or renewed, on this node's lease clock. It is not part of the replicated state. */
  renewedAt: number;
}

/** Whether an actor may see a lease. A request without an actor sees every lease. */
export function isVisibleTo({ owner }: LeaseTerm, actor: LeaseActor | undefined): boolean {
  return actor === undefined || owner === '' || owner === actor.owner;
}

/** Records a member's vote that a term has expired, and returns whether the votes now suffice. */
export function addExpiryVote(term: LeaseTerm, voter: NodeId, { mayExpire }: LeaseVoters): boolean {
  if (!term.votes.includes(voter)) term.votes = [...term.votes, voter];
  return mayExpire(term.votes);
}

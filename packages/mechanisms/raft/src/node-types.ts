/** @file The records that a node keeps about requests and transfers in progress. */
import type { Micros, NodeId, RejectReason, Ticket } from '@hypersync/interface';
import type { Configuration } from './configuration.ts';
import type { EntryFields, EntryKind } from './entry.ts';

/** A client request that this node must still resolve. */
export interface Proposal {
  readonly serial: number;
  readonly ticket: Ticket;
  readonly kind: Exclude<EntryKind, 'noop'>;
  readonly session: number;
  readonly sequence: number;
  readonly value: Uint8Array;
  readonly deadline: Micros;
  /** Term in which it was submitted to a leader, or `NOT_SUBMITTED` or `CERTAIN_TO_COMMIT` (see proposals.ts). */
  term: number;
  /** When it was last forwarded to that leader. */
  sentAt: Micros;
}

/** The leader's replies to one node's forwarded proposals in this term, kept so that a resent one is appended once. */
export interface SeenForwards {
  readonly boot: number;
  /** Maps a serial number to its rejection reason, or to null if it was accepted. */
  readonly answers: Map<number, RejectReason | null>;
  /** Serial numbers up to this one have been evicted and are ignored. */
  floor: number;
}

/** A linearizable or lease read from a client of this node. */
export interface PendingRead {
  readonly ticket: Ticket;
  readonly deadline: Micros;
  /** Whether the leader may serve it under its lease, without a heartbeat round. */
  readonly lease: boolean;
  /** The read index, which must be applied before replying; null until a leader has confirmed it. */
  index: number | null;
}

/** A read that the leader is confirming with ReadIndex (thesis 6.4). */
export interface LeaderRead {
  readonly origin: NodeId;
  readonly boot: number;
  readonly id: number;
  readonly lease: boolean;
  /** The commit index recorded for the read, and the heartbeat round that confirms leadership after that point. */
  taken: { readonly index: number; readonly round: number } | null;
}

/** A membership change that the leader has accepted but not yet appended, because new members must catch up first. */
export interface Change {
  readonly target: Configuration;
  readonly fields: Omit<EntryFields, 'value'>;
  /** The configuration before the new members were added as learners. */
  readonly before: Configuration;
  readonly deadline: Micros;
  /** Log index that every new member must reach; null until they are added as learners. */
  goal: number | null;
}

/** Describes the previous lease, which must expire before a new leader commits. */
export interface LeaseGuard {
  /** Upper bound on the wall-clock creation time of the last inherited entry; 0 if it has no timestamp. */
  readonly latest: number;
  /**
   * Local monotonic time by which the previous lease has certainly expired, so that one wrong clock cannot block
   * commits. By then all inherited entries are older than the lease, and the previous leader has stepped down, which it
   * does within two election timeouts of losing its quorum. Both durations are extended by 1/8 for clock drift.
   */
  readonly until: Micros;
}

/** A snapshot being received, buffered in memory. */
export interface IncomingSnapshot {
  readonly from: NodeId;
  readonly term: number;
  readonly index: number;
  readonly indexTerm: number;
  readonly total: number;
  received: number;
  readonly chunks: Uint8Array[];
}

/**
 * A leadership transfer in progress (thesis 3.10). The leader stops accepting proposals, brings the target up to date
 * and sends it TimeoutNow. `told` is set once that message is sent.
 */
export interface Transfer {
  readonly ticket: Ticket | null;
  readonly to: NodeId;
  readonly deadline: Micros;
  told: boolean;
}

/** A transfer request that stays pending after this node stepped down, until a new leader is known. */
export interface HandOver {
  readonly ticket: Ticket;
  readonly deadline: Micros;
}

/** @file The records that a node keeps about its election, its leadership and the requests in progress. */
import type { Micros, NodeId, RejectReason, Ticket } from '@hypersync/interface';
import type { Ballot } from './ballot.ts';
import type { Entry, EntryKind } from './entry.ts';
import type { PromiseMessage } from './messages.ts';
import type { Snapshot } from './storage.ts';

/** A client request that this node must still resolve. */
export interface Proposal {
  readonly serial: number;
  readonly ticket: Ticket;
  readonly kind: EntryKind;
  readonly session: number;
  readonly sequence: number;
  readonly value: Uint8Array;
  readonly deadline: Micros;
  /** Ballot in which it was submitted to a leader; null if not yet submitted. */
  ballot: Ballot | null;
  /** When it was last forwarded to that leader. */
  sentAt: Micros;
}

/**
 * The leader's replies to one node's forwarded proposals in this ballot, kept so that a resent one is appended once.
 */
export interface SeenForwards {
  readonly boot: number;
  /** Maps a serial number to its rejection reason, or to null if it was accepted. */
  readonly answers: Map<number, RejectReason | null>;
  /** Serial numbers up to this one have been evicted and are ignored. */
  floor: number;
}

/** A linearizable read from a client of this node. */
export interface PendingRead {
  readonly ticket: Ticket;
  readonly deadline: Micros;
  /** The read index, which must be applied before replying; null until a leader has confirmed it. */
  index: number | null;
}

/** A read that the leader is confirming. */
export interface LeaderRead {
  readonly origin: NodeId;
  readonly boot: number;
  readonly id: number;
  /**
   * The highest possibly decided index when the read arrived, and the round that confirms leadership after that point.
   */
  taken: { readonly index: number; readonly round: number } | null;
}

/**
 * State of Ballot Leader Election (figure 4 of the Omni-Paxos paper). In each round, a node collects ballots from
 * heartbeat replies and elects the highest ballot of a quorum-connected node. A quorum-connected node that does not
 * hear the leader raises its own ballot above the leader's. No votes are needed, so one quorum-connected node is enough
 * for progress.
 */
export interface Election {
  /** This node's ballot. */
  ballot: Ballot;
  /** The highest ballot elected so far. */
  leader: Ballot;
  /** Whether this node was quorum-connected in its last complete round. */
  connected: boolean;
  /** Whether this node is eligible to lead. False after it failed to fetch the log, until it next synchronizes. */
  fit: boolean;
  /** Peers that replied in the last complete round, except those that were suspected in incomplete rounds since. */
  alive: readonly NodeId[];
  /** Those of them that were able to lead. */
  candidates: readonly NodeId[];
  /** Peers that promised this node a more recent log than its own, until it next synchronizes. */
  ahead: readonly NodeId[];
  round: number;
  /**
   * Whom this round polls. In a large cluster, a follower polls only the `leader` at first. It polls `nobody` else if
   * the leader confirms within a heartbeat interval that it is quorum-connected, and otherwise `all` peers. Only a
   * round that polls all peers is complete.
   */
  polls: 'all' | 'leader' | 'nobody';
  /** When the round ends, or the wait for the leader if only the leader is polled. */
  endsAt: Micros;
  replies: Map<NodeId, { readonly ballot: Ballot; readonly connected: boolean }>;
  /** Number of replies that ends the round early; null if the round runs to its timeout. */
  enough: number | null;
  /** Whether this round has already been shortened because the leader was suspected. */
  hurried: boolean;
  /** Until the first leader of a later epoch is elected: the peers that the host suspects, if it has reported any. */
  absent?: readonly NodeId[];
}

/** The leader's replication state for one acceptor. */
export interface AcceptorProgress {
  /**
   * `promise`: awaiting its promise. `sync`: it is receiving the initial log. `accept`: entries are pipelined to it.
   */
  mode: 'promise' | 'sync' | 'accept';
  sync: { readonly from: number; readonly to: number } | null;
  /** Length of this ballot's log that the acceptor has made durable. */
  acked: number;
  /** Entries up to this index have been sent. */
  sent: number;
  inflightBytes: number;
  /** `acked` at the last tick. If it has not moved while entries are in flight, some may have been lost. */
  ackedAtTick: number;
  /** Position and time of the last resend after a reported gap, so that one loss causes only one resend. */
  rewound: { readonly length: number; readonly at: Micros } | null;
  /** The decided index that the acceptor was last sent. */
  told: number;
  /** Latest read confirmation round that the acceptor acknowledged in this ballot. */
  round: number;
  /** Set from when it fetches a snapshot until it has caught up. */
  backlog: Backlog | null;
}

/** The log that the leader keeps so that an acceptor can continue from the snapshot that it fetched. */
export interface Backlog {
  /** The index of that snapshot. */
  readonly from: number;
  /** The memory that this log may take, in bytes. */
  readonly limit: number;
  /** Number of snapshots that the acceptor has installed without catching up. */
  readonly installs: number;
}

/** The state of a leader in its ballot. It adopts a log in the prepare phase and extends it in the accept phase. */
export interface LeaderState {
  readonly ballot: Ballot;
  /** Whether the previous leader asked this node to lead. */
  isSuccessor: boolean;
  phase: 'prepare' | 'accept';
  readonly promises: Map<NodeId, PromiseMessage>;
  /** The adopted log: the ballot in which it was last accepted, and its length. */
  adopted: { readonly from: Ballot; readonly length: number };
  readonly acceptors: Map<NodeId, AcceptorProgress>;
  /** Whether a write quorum has accepted the initial log. After that, lower ballots can decide nothing outside it. */
  opened: boolean;
  round: number;
  /** Reads awaiting confirmation, keyed by origin, run number and read ID. */
  readonly reads: Map<string, LeaderRead>;
  readonly seen: Map<NodeId, SeenForwards>;
  undecidedBytes: number;
  stopInLog: boolean;
  /** Client operations in the log that are not yet delivered locally. `sessions` covers the delivered ones. */
  readonly undelivered: Set<string>;
}

/**
 * A leadership transfer in progress. The leader asks an acceptor to lead a higher ballot, and keeps serving until that
 * ballot's Prepare arrives. Any node may start a ballot at any time, so this cannot affect safety.
 */
export interface Handover {
  readonly ticket: Ticket;
  /** The successor that the request named; null if any will do. */
  readonly to: NodeId | null;
  readonly deadline: Micros;
  /** Number of times that a successor was asked. */
  readonly attempts: number;
}

/**
 * A download of a ballot's initial log: a leader fetches the log it adopts, and an acceptor fetches the leader's. The
 * entries are buffered in memory and installed atomically when complete.
 */
export interface Pull {
  readonly peer: NodeId;
  readonly ballot: Ballot;
  /** The local log is kept up to this index and replaced after it. */
  readonly from: number;
  readonly to: number;
  /** Set if the peer has trimmed its log. The snapshot then replaces the local prefix too. */
  snapshot: Snapshot | null;
  incoming: { readonly index: number; readonly total: number; received: number; readonly chunks: Uint8Array[] } | null;
  readonly entries: Entry[];
  readonly startedAt: Micros;
  progressAt: Micros;
  askedAt: Micros;
}

/** The snapshot that peers are fetching. It is served until `until`, even if a newer one exists. */
export interface ServedSnapshot {
  readonly snapshot: Snapshot;
  readonly until: Micros;
  /** Whether a peer has asked for more than its first chunk. */
  readonly isUnderWay: boolean;
}

/** @file The records that a node keeps about operations, repairs and sealing in progress. */
import type { Micros, NodeId, ScanRequest, StateEntry, Ticket } from '@hypersync/interface';
import type { Collect, RangePage, RangeQuery } from './messages.ts';
import type { OperationId, Register } from './register.ts';

/**
 * A client operation (Lynch and Shvartsman, figure 2). The query phase collects tags from a read quorum. The store
 * phase sends the new value, or for a read the value found, to a write quorum.
 */
export interface Operation {
  readonly id: number;
  readonly ticket: Ticket;
  kind: 'read' | 'write';
  /** The request that the operation serves. `plain` stands for the `propose` and `read` inputs. */
  readonly answer: 'plain' | 'get' | 'delete' | 'import';
  readonly key: string;
  /** The value to write; empty for a read. */
  readonly value: Uint8Array;
  readonly session: number;
  readonly sequence: number;
  readonly deadline: Micros;
  sentAt: Micros;
  /** In phase `sign`, the tag is chosen and its signature is pending. Lasts beyond a step only with `faultyStores`. */
  phase: 'query' | 'sign' | 'store';
  /** The replies of the query phase. */
  readonly replies: Map<NodeId, Register>;
  /** Whether every member that replied has capacity for the value. */
  room: boolean;
  /** The register of the store phase. `stored` lists the members that have it, or a newer one, on disk. */
  chosen: Register | null;
  /** Whether the register was sent to the other members. False for a read that skipped the write-back. */
  sent: boolean;
  readonly stored: Set<NodeId>;
}

/**
 * The members that have not acknowledged the register of a completed operation. The coordinator resends it to them,
 * which reduces write-backs and improves durability. This is hinted handoff without sloppy quorums: a hint never counts
 * towards a quorum. Hints are volatile, and reads repair whatever a crash loses.
 */
export interface Hint {
  /** The request ID that acknowledgements carry. */
  readonly id: number;
  readonly missing: ReadonlySet<NodeId>;
}

/**
 * Progress of sealing the epoch. Registers have no total order that could define a last write. Instead, a member
 * freezes durably, collects the frozen registers of a set that intersects every quorum, and merges them. The result
 * contains every acknowledged write. Unless all members reply, results can differ in unacknowledged writes, so the
 * hosts must choose the one that starts the next epoch.
 */
export interface Sealing {
  resendAt: Micros;
  /** When enough members had sent all their registers; null until then. */
  enoughSince: Micros | null;
  /** Paging progress for each peer. */
  readonly cursors: Map<NodeId, { readonly after: string | null; readonly done: boolean }>;
  readonly joined: Map<string, Register>;
  /** The keys written on this replica, sorted. Fixed once it has frozen. */
  readonly keys: readonly string[];
}

/** The current round of a scan, with the result of the earlier ones. */
export interface Scan {
  readonly ticket: Ticket;
  readonly request: ScanRequest;
  readonly entries: StateEntry[];
  bytes: number;
  readonly query: RangeQuery;
  readonly pages: Map<NodeId, Pick<RangePage, 'registers' | 'next'>>;
  readonly deadline: Micros;
  resendAt: Micros;
}

/** The current step of this member's collection of tombstones. */
export interface Collection {
  readonly request: Collect;
  readonly replies: Map<NodeId, OperationId>;
}

/** A collector's request that waits for this member's operations before `next`. */
export interface Drain {
  readonly request: Collect;
  readonly next: number;
}

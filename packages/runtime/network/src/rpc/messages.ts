import { LIMITS, type JsonValue } from '@hypersync/base';
import type { NodeId, Position, SessionToken } from '@hypersync/interface';
import type { LogPosition, ReceiptKind, Sibling } from '@hypersync/kv-model';
import { FRAME_PAYLOAD } from '../grpc/frame-writer.ts';

/** gRPC method path of the client stream. */
export const CLIENT_METHOD = '/hypersync.client.v1.Clients/Talk';

/** The ID of the answer with which a node announces that it has entered another epoch. */
export const NOTICE_ID = 0;

/**
 * Maximum size of a frame of requests, in bytes: the store's largest request, with the encoding of many operations. A
 * node closes the connection on a larger one.
 */
export const MAX_REQUEST_BYTES = LIMITS.storeRequestBytes + 2 * LIMITS.proposalBytes;

/** Maximum size of an encoded reply, in bytes. It fits a change of the largest value, with the previous one. */
export const MAX_REPLY_BYTES = 2 * LIMITS.storeRequestBytes + FRAME_PAYLOAD;

/** The metadata in which each end of a stream declares the size of the largest frame that it accepts. */
export const FRAME_BYTES_HEADER = 'hypersync-max-frame-bytes';

/** What a node and a client accept until they have declared their limits. */
export const UNDECLARED_REQUEST_BYTES = LIMITS.proposalBytes + FRAME_PAYLOAD;
export const UNDECLARED_REPLY_BYTES = 2 * LIMITS.messageBytes;

/** Returns the size of the largest frame that the other end accepts, which is at least `undeclared`. */
export function declaredFrameBytes(metadata: { get(name: string): readonly unknown[] }, undeclared: number): number {
  const declared = Number(metadata.get(FRAME_BYTES_HEADER)[0]);
  return declared > undeclared ? declared : undeclared;
}

/**
 * Kind of operation; the mechanism determines which are supported. `compare` writes, and `compare-delete` deletes, only
 * if the current value equals `expected`.
 */
export type ProposalKind = 'publish' | 'put' | 'compare' | 'mutate' | 'delete' | 'compare-delete' | 'input';

/** A value that a client proposes. */
export interface ProposeRequest {
  readonly value: Uint8Array;
  readonly key?: string;
  /** Defaults to the mechanism's usual kind of write. */
  readonly kind?: ProposalKind;
  /** Expected current value for `compare` and `compare-delete`. If absent, the key must have no value. */
  readonly expected?: Uint8Array;
  /**
   * Position of an earlier read. If the mechanism keeps siblings, the value replaces exactly those that the read
   * returned.
   */
  readonly seen?: Position;
  /** Client-chosen operation ID. Retries with the same two numbers take effect once. */
  readonly session?: { readonly id: number; readonly sequence: number };
  /**
   * Retry age: ms (at least 1) since an earlier attempt that may have taken effect. A node that cannot deduplicate the
   * retry rejects it with HS-2058.
   */
  readonly repeats?: number;
  /** Causal session token: what the client has read and written at any node. */
  readonly after?: SessionToken;
  /** Demands a receipt that contains the request. */
  readonly receipt?: ReceiptKind | undefined;
}

/** A client's read of one key. */
export interface ReadRequest {
  readonly key: string;
  /** A `ReadLevel`. Defaults to the strongest that the mechanism supports. */
  readonly level?: string;
  /** Causal session token, as in `ProposeRequest`. */
  readonly after?: SessionToken;
}

/** What accompanies a store request: the operation ID of a command, or the consistency level of a query. */
export type ExecuteOptions = Pick<ProposeRequest, 'session' | 'repeats' | 'after' | 'receipt'> &
  Pick<ReadRequest, 'level'>;

/** Reply to a proposal. */
export interface CommittedAnswer {
  readonly position: Position;
  /** The state machine's result; null if there is no state machine or it returned nothing. */
  readonly result: Uint8Array | null;
  /** Transferable proof of the decision; empty if the mechanism has none. */
  readonly certificate: Uint8Array;
  /** The node that replied. */
  readonly node: NodeId;
  /** After a failed comparison, what the key held when the node replied; null if it had no value. */
  readonly current?: Uint8Array | null | undefined;
}

/** Reply to a read. */
export interface ValuesAnswer {
  readonly position: Position;
  /** Empty if the key has no value. There are several if the mechanism keeps siblings. */
  readonly values: readonly Uint8Array[];
  /** Present if `values` holds a replicated data type in its binary encoding: the values as text or JSON. */
  readonly typed?: readonly Sibling[];
  readonly node: NodeId;
}

/** Position of the first decision that a resumed watch delivers. */
export interface ResumePosition extends LogPosition {
  /**
   * The `checksum` of the decision before it. With it, a node recognizes a position from another cluster even if its
   * own cluster has reached that position too.
   */
  readonly checksum?: string | undefined;
}

/**
 * An event of a watch: a decision, a node event as JSON, or the watch cursor, whose released name is `bearing`. The
 * cursor gives the position of the next decision. It is sent when the watch starts, and again with `missed` after a
 * gap.
 */
export type ClientWatchEvent =
  | {
      readonly type: 'bearing';
      readonly next: LogPosition;
      readonly missed: boolean;
      /** Checksum of the decision before `next`, if the node retains it. */
      readonly checksum?: string | undefined;
    }
  | {
      readonly type: 'decision';
      readonly position: Position;
      readonly proposer: NodeId;
      readonly key: string;
      /** Null if the key was deleted. */
      readonly value: Uint8Array | null;
      readonly certificate: Uint8Array;
      /** False if the decision did not change the state: a failed comparison or a duplicate. */
      readonly applied: boolean;
      /** Under total order, distinguishes this decision from another cluster's at the same position. */
      readonly checksum?: string | undefined;
    }
  | { readonly type: 'event'; readonly event: JsonValue };

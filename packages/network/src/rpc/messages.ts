import { LIMITS, type JsonValue } from '@hypersync/base';
import type { NodeId, Position, SessionToken } from '@hypersync/interface';

/** gRPC method path of the client stream. */
export const CLIENT_METHOD = '/hypersync.client.v1.Clients/Talk';

/** An encoded answer: more than that no client takes. */
export const ANSWER_BYTES = 2 * LIMITS.messageBytes;

/**
 * What the operation is; which of them there are depends on the mechanism. `compare` puts, and `compare-delete` deletes, where the old value is
 * `expected`.
 */
export type ProposalKind = 'publish' | 'put' | 'compare' | 'mutate' | 'delete' | 'compare-delete' | 'input';

export interface ProposeRequest {
  readonly value: Uint8Array;
  readonly key?: string;
  /** Default: what suits the mechanism. */
  readonly kind?: ProposalKind;
  /** For both kinds that compare; absent: the key must have no value. */
  readonly expected?: Uint8Array;
  /** Of a read: where the mechanism keeps siblings, the value takes the place of exactly those that it showed. */
  readonly seen?: Position;
  /** A client's own name for the operation: repeated with the same two numbers, it takes effect once. */
  readonly session?: { readonly id: number; readonly sequence: number };
  /** It was first sent so many milliseconds ago, at least 1, and may have taken effect: where nobody could tell, it is refused (HS-2058). */
  readonly repeats?: number;
  /** What the client has seen and written, at whatever node. */
  readonly after?: SessionToken;
}

export interface ReadRequest {
  readonly key: string;
  /** A `ReadLevel`; default: the strongest that the mechanism has. */
  readonly level?: string;
  /** As in `ProposeRequest`. */
  readonly after?: SessionToken;
}

export interface CommittedAnswer {
  readonly position: Position;
  /** What the state machine answered; null where there is none, or it had nothing to say. */
  readonly result: Uint8Array | null;
  /** The transferable proof; empty where the mechanism has none. */
  readonly certificate: Uint8Array;
  /** Who answered. */
  readonly node: NodeId;
}

export interface ValuesAnswer {
  readonly position: Position;
  /** Several where the class has siblings, none where the key is unknown. */
  readonly values: readonly Uint8Array[];
  readonly node: NodeId;
}

/** Where a decision stands in the history of a cluster. */
export interface Place {
  readonly epoch: number;
  /** Counts the epoch's decisions from 1. */
  readonly index: number;
}

/**
 * What a watch tells: decisions, and whatever else happens to the node, as JSON. A bearing says with which decision the watch begins or,
 * where some were `missed` since the one that was asked for or told last, goes on.
 */
export type ClientNews =
  | { readonly type: 'bearing'; readonly next: Place; readonly missed: boolean }
  | {
      readonly type: 'decision';
      readonly position: Position;
      readonly proposer: NodeId;
      readonly key: string;
      /** Null: the key was taken away. */
      readonly value: Uint8Array | null;
      readonly certificate: Uint8Array;
      /** False where it changed nothing in the state: a comparison that did not hold, a repetition. */
      readonly applied: boolean;
    }
  | { readonly type: 'event'; readonly event: JsonValue };

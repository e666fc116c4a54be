import type { Guarantee, Position } from './guarantee.ts';
import type { Membership, NodeId, StopSign, Ticket, Token } from './primitives.ts';
import type { StateResult } from './requests.ts';

/**
 * One write to a mechanism's durable storage, which is an ordered map from string keys of at most 256 bytes to byte
 * values. Ranges are half-open, [from, to), in UTF-16 code unit order.
 */
export type StoreOp =
  | { readonly op: 'put'; readonly key: string; readonly value: Uint8Array }
  | { readonly op: 'delete'; readonly key: string }
  | { readonly op: 'delete-range'; readonly from: string; readonly to: string };

/**
 * One atomic batch of writes. Batches become durable in the order in which they were emitted, so a crash preserves a
 * prefix of them. With `sync`, the driver fsyncs and then passes a `durable` input. Without it, the batch becomes
 * durable with the next synced batch.
 */
export interface Persist {
  readonly token: Token;
  readonly writes: readonly StoreOp[];
  readonly sync: boolean;
}

/** The priority of a message. `control` messages are never queued behind `bulk` messages. */
export type Lane = 'control' | 'bulk';

/**
 * A message to one peer, or to all other members. If `after` is set, the driver holds the message until the batch with
 * that token is durable. Stating the dependency as data lets the driver send all other messages immediately, and lets
 * the simulator violate exactly this rule. A mechanism does not send messages to itself; it handles its own vote inside
 * `step`.
 */
export interface Send {
  // oxlint-disable-next-line typescript/no-redundant-type-constituents -- says which name is reserved
  readonly to: NodeId | 'all';
  readonly bytes: Uint8Array;
  readonly lane: Lane;
  readonly after?: Token;
}

/**
 * A request to sign or verify. The driver performs it, because it is slow and needs keys, and returns the result as a
 * `signed` or `verified` input.
 */
export type CryptoRequest =
  | { readonly token: Token; readonly op: 'sign'; readonly message: Uint8Array }
  | {
      readonly token: Token;
      readonly op: 'verify';
      readonly signer: NodeId;
      readonly message: Uint8Array;
      readonly signature: Uint8Array;
    };

/**
 * An operation that is now covered by the mechanism's guarantee. Under a total order, decisions are delivered in order,
 * once and without gaps, starting after `MechanismInit.applied` each time the mechanism starts. `certificate` is a
 * proof that third parties can verify, or empty if the mechanism has none.
 */
export interface Decision<G extends Guarantee = Guarantee> {
  readonly position: Position<G>;
  readonly proposer: NodeId;
  readonly session: number;
  readonly sequence: number;
  /**
   * The key that `value` was written to, for mechanisms that hold keyed state. Under total order, causal broadcast and
   * gossip, `value` is the proposed value. Under approximate agreement, it is the output point with each coordinate as
   * a big-endian double. Each agreement is delivered once, except that the last one is delivered again after a restart.
   */
  readonly key: string;
  readonly value: Uint8Array;
  readonly certificate: Uint8Array;
  /**
   * What a keyed mechanism's `key` holds now: nothing (`delete`), or siblings or a typed value, which a `get` returns
   * (`update`). If it is absent, the key holds only the plain value of this decision.
   */
  readonly change?: 'delete' | 'update';
}

/** Why a request was rejected without taking effect. */
export type RejectReason =
  | 'not-leader'
  | 'no-quorum'
  | 'overloaded'
  | 'too-large'
  | 'unsupported'
  | 'invalid'
  | 'superseded'
  | 'sealed';

/**
 * The result of a request.
 *
 * - `committed`: The operation is covered by the mechanism's guarantee at `position`.
 * - `values`: The result of a read. A total-order mechanism returns no values; the driver reads the state machine once
 *   it has applied `position`. Causal and convergent reads may return several siblings, and register reads return at
 *   most one value.
 * - `result`: The result of a `request` input. It is as durable as that of a write or a read.
 * - `rejected`: The operation did not take effect. An `overloaded` rejection that is not `retryable` means that the
 *   state has reached its size limit.
 * - `unknown`: The operation may have taken effect or may still do so. A retry with the same session and sequence
 *   number is safe.
 */
export type Outcome<G extends Guarantee = Guarantee> =
  | { readonly kind: 'committed'; readonly position: Position<G> }
  | { readonly kind: 'values'; readonly position: Position<G>; readonly values: readonly Uint8Array[] }
  | { readonly kind: 'result'; readonly position: Position<G>; readonly result: StateResult }
  | {
      readonly kind: 'rejected';
      readonly reason: RejectReason;
      readonly retryable: boolean;
      readonly hint: NodeId | null;
      /** Full sentences that tell the user what is wrong and what to do. */
      readonly detail?: string;
    }
  | { readonly kind: 'unknown' };

/** The outcome of the request with this ticket. */
export interface Resolution<G extends Guarantee = Guarantee> {
  readonly ticket: Ticket;
  readonly outcome: Outcome<G>;
}

/** A report that a peer violated the protocol. If `provable` is true, a third party can verify `proof`. */
export interface Misbehaviour {
  readonly culprit: NodeId;
  readonly kind: string;
  readonly provable: boolean;
  readonly proof: Uint8Array;
}

/** A snapshot that replaces the application's state, because this node is too far behind to catch up from the log. */
export interface Install {
  readonly index: number;
  readonly state: Uint8Array;
}

/**
 * The end of this node's epoch. The epoch decides nothing after `position`.
 *
 * For register, causal and convergent mechanisms, `state` is the mechanism's final state. For a total-order mechanism,
 * the application holds the state. `state` is then empty, or lists the members that committed evidence proved faulty
 * (see `decodeProvenFaults` in the governance package). Those members have no vote in the next epoch.
 */
export interface Sealed<G extends Guarantee = Guarantee> {
  readonly sign: StopSign;
  readonly position: Position<G>;
  readonly state: Uint8Array;
}

/**
 * The actions that a `step` asks its driver to perform. The driver must proceed in this order:
 *
 * 1. Start every `persist` batch.
 * 2. Send every message that has no `after` token.
 * 3. Start every `crypto` request.
 * 4. Apply `install`, then pass `deliver` to the application in order.
 * 5. Complete the requests in `resolve`, so that a client's reply follows the decision that it depends on.
 * 6. Send each remaining message once its token is durable. If a crash loses the batch, the message is never sent.
 */
export interface Effects<G extends Guarantee = Guarantee> {
  readonly persist: readonly Persist[];
  readonly send: readonly Send[];
  readonly crypto: readonly CryptoRequest[];
  readonly deliver: readonly Decision<G>[];
  readonly resolve: readonly Resolution<G>[];
  readonly evidence: readonly Misbehaviour[];
  readonly install: Install | null;
  readonly sealed: Sealed<G> | null;
  /**
   * The new membership, whenever a `joint` mechanism changes it. During a change it contains both the old and the new
   * members. The driver connects to these nodes and may later disconnect from others.
   */
  readonly membership: Membership | null;
}

export function noEffects<G extends Guarantee>(): Effects<G> {
  return {
    persist: [],
    send: [],
    crypto: [],
    deliver: [],
    resolve: [],
    evidence: [],
    install: null,
    sealed: null,
    membership: null,
  };
}

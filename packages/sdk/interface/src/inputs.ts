import type { ReadLevel } from './descriptor.ts';
import type { Guarantee, Op, VersionVector } from './guarantee.ts';
import type { Membership, Micros, NodeId, StopSign, Ticket, Token } from './primitives.ts';
import type { StateRequest } from './requests.ts';

/**
 * The phi value at which a peer is suspected: a live peer stays silent for that long with probability 10^-8. A driver
 * also reports this value when a peer's connection closes.
 */
export const SUSPECT_PHI = 8;

/** The `session` of an operation that belongs to no client session, and is therefore never deduplicated. */
export const NO_SESSION_ID = 0;

/** A request for the state of a mechanism that has declared it. The other fields are those of `propose`. */
export interface RequestInput {
  readonly t: 'request';
  readonly ticket: Ticket;
  readonly request: StateRequest;
  readonly session: number;
  readonly sequence: number;
  readonly after?: VersionVector;
}

/**
 * An event that the driver passes to a mechanism. Inputs in a batch are in arrival order.
 *
 * - `time`: A deadline may have passed. Compare it with the step's `now`.
 * - `message`: Bytes from a peer. The transport authenticates `from`, but the bytes are untrusted.
 * - `propose`, `read`: A client request. `session` and `sequence` identify retries, unless `session` is
 *   `NO_SESSION_ID`. For causal mechanisms, `after` (since 1.1) is what the client's session has read and written. The
 *   request waits until this node has all of it, so a session can move between nodes (Terry et al. 1994).
 * - `durable`: The persist effect with this token, and all earlier ones, are on stable storage.
 * - `signed`, `verified`: The results of crypto effects, in any order.
 * - `suspicion`: The failure detector's phi value for a peer (Hayashibara 2004). It is a hint and never proof of
 *   failure.
 * - `clock`: The true time is within [earliest, latest], in microseconds since the Unix epoch. It precedes every batch
 *   for `synchronous-slots` mechanisms. Mechanisms with `capabilities.leases` or `capabilities.clock` receive it if the
 *   host's clock has a known error bound. Without it, they must not use leases.
 * - `compact`: `state` is the application's state after decision `index`. The mechanism may discard its log up to
 *   there.
 * - `stop`: End this epoch. The mechanism resolves the request, and every node eventually emits `sealed`. `lost` (since
 *   1.3) lists permanently lost members. A mechanism that normally needs every member to end an epoch proceeds without
 *   them, and data that only they had is lost.
 * - `transfer`: Transfer leadership to `to`, or to the most suitable peer if it is null. The request commits once this
 *   node knows the new leader. A host passes null before it stops a node. A leaderless mechanism with its own failure
 *   detector then announces the departure to its peers and commits immediately. Other transfers that it cannot perform
 *   are `unsupported`.
 * - `reconfigure`: Change the membership. The request commits once the old members no longer count toward quorums. Only
 *   `joint` mechanisms receive it; the others change members between epochs.
 */
export type Input<G extends Guarantee = Guarantee> =
  | { readonly t: 'time' }
  | { readonly t: 'message'; readonly from: NodeId; readonly bytes: Uint8Array }
  | {
      readonly t: 'propose';
      readonly ticket: Ticket;
      readonly op: Op<G>;
      readonly session: number;
      readonly sequence: number;
      readonly after?: VersionVector;
    }
  | {
      readonly t: 'read';
      readonly ticket: Ticket;
      readonly level: ReadLevel;
      readonly key: string;
      readonly after?: VersionVector;
    }
  | { readonly t: 'durable'; readonly token: Token }
  | { readonly t: 'signed'; readonly token: Token; readonly signature: Uint8Array }
  | { readonly t: 'verified'; readonly token: Token; readonly valid: boolean }
  | { readonly t: 'suspicion'; readonly node: NodeId; readonly phi: number }
  | { readonly t: 'clock'; readonly earliest: Micros; readonly latest: Micros }
  | { readonly t: 'compact'; readonly index: number; readonly state: Uint8Array }
  | { readonly t: 'stop'; readonly ticket: Ticket; readonly sign: StopSign; readonly lost?: readonly NodeId[] }
  | { readonly t: 'transfer'; readonly ticket: Ticket; readonly to: NodeId | null }
  | { readonly t: 'reconfigure'; readonly ticket: Ticket; readonly membership: Membership }
  | (G extends 'total-order' ? never : RequestInput);

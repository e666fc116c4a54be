import type { Epoch, NodeId } from './primitives.ts';

/**
 * The consistency guarantee of a mechanism. Each guarantee has its own operation and position types. For example, a
 * convergent mechanism has no log index, and a register has no compare-and-swap.
 */
export type Guarantee = 'total-order' | 'register' | 'causal' | 'convergent' | 'approximate';

/** Maps each node to the number of its events that are included. Event counters start at 1. */
export type VersionVector = Readonly<Record<NodeId, number>>;

/** Appends an opaque value, which every correct node delivers at the same position in one sequence. */
export interface TotalOrderOp {
  readonly kind: 'append';
  readonly value: Uint8Array;
}

/** Overwrites one atomic register (Lamport 1986), named by its key. */
export interface RegisterOp {
  readonly kind: 'write';
  readonly key: string;
  readonly value: Uint8Array;
}

/** A write with its causal context. `context` comes from an earlier read, or is null for a blind write. */
export interface CausalOp {
  readonly kind: 'put';
  readonly key: string;
  readonly value: Uint8Array;
  readonly context: VersionVector | null;
}

/**
 * An operation of an eventually consistent mechanism.
 *
 * - `publish` disseminates a value to every member once.
 * - `put` and `delete` change a map in which one write wins for each key.
 * - `mutate` changes a replicated data type, in the encoding that the mechanism documents. Every mechanism with
 *   `mutate` must accept `0x02 0x01 <LEB128 length> <value>`, which sets a last-writer-wins register, so that a driver
 *   can write plain values. A mutation needs the right to delete unless its second byte is 0x01, or is 0x04 and is
 *   followed by `<LEB128 length> <field>` and a mutation that does not need it.
 */
export type ConvergentOp =
  | { readonly kind: 'publish'; readonly value: Uint8Array }
  | { readonly kind: 'put'; readonly key: string; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: string }
  | { readonly kind: 'mutate'; readonly key: string; readonly value: Uint8Array };

/**
 * A node's input point for approximate agreement. An epoch runs a sequence of agreements, and every member contributes
 * one point to each: its oldest unused input, or else its previous input. There is no default input, so an agreement
 * waits until enough members have one. The outputs of correct members are close to each other and satisfy the
 * descriptor's `validity` condition.
 *
 * With `capabilities.exports`, the state is the last output, as a JSON array under the key `value`. At every start, the
 * driver offers the previous epoch's in an `import` with session 0, which must not replace a newer result.
 */
export interface ApproximateOp {
  readonly kind: 'input';
  readonly value: readonly number[];
}

interface Ops {
  'total-order': TotalOrderOp;
  register: RegisterOp;
  causal: CausalOp;
  convergent: ConvergentOp;
  approximate: ApproximateOp;
}

export type Op<G extends Guarantee = Guarantee> = Ops[G];
export type OpKind<G extends Guarantee = Guarantee> = Op<G>['kind'];

/** The operation names of each guarantee, for validation and codecs. */
export const OP_KINDS = {
  'total-order': ['append'],
  register: ['write'],
  causal: ['put'],
  convergent: ['publish', 'put', 'delete', 'mutate'],
  approximate: ['input'],
} as const satisfies { readonly [G in Guarantee]: readonly OpKind<G>[] };

interface Positions {
  /** `index` counts decisions from 1 without gaps. */
  'total-order': { readonly class: 'total-order'; readonly epoch: Epoch; readonly index: number };
  /** Writes are ordered by `ts` and then by `writer` (Lynch and Shvartsman 1997). */
  register: {
    readonly class: 'register';
    readonly epoch: Epoch;
    readonly key: string;
    readonly ts: number;
    readonly writer: NodeId;
  };
  /** `dot` identifies the event. `context` is its causal past, excluding the event itself. */
  causal: {
    readonly class: 'causal';
    readonly epoch: Epoch;
    readonly dot: { readonly node: NodeId; readonly counter: number };
    readonly context: VersionVector;
  };
  /**
   * `frontier` says which updates the state includes. `root` is a hex digest of the state, or empty if the mechanism
   * keeps none.
   */
  convergent: {
    readonly class: 'convergent';
    readonly epoch: Epoch;
    readonly root: string;
    readonly frontier: VersionVector;
  };
  /**
   * `round` counts the epoch's agreements from 1, and is 0 before the first. `epsilon` bounds the distance between the
   * outputs of two correct members in that round. A member may skip a round but never returns to an earlier one.
   */
  approximate: {
    readonly class: 'approximate';
    readonly epoch: Epoch;
    readonly round: number;
    readonly epsilon: number;
  };
}

/** The position of a decision in the history. Its form depends on the guarantee. */
export type Position<G extends Guarantee = Guarantee> = Positions[G];

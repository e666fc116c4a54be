/** @file The messages between the `applications` group and its load generator. */
import type { Timed } from '../cluster/timing.ts';
import type { Collection } from './lists.ts';
import type { RowId, Sizes } from './plan.ts';

/** A command to the load generator. */
export type Order =
  | { readonly action: 'fill'; readonly collection: Collection }
  /** Prepares a row's workload, so that its rounds include no handshakes. */
  | { readonly action: 'open'; readonly row: RowId; readonly sizes: Sizes }
  /** Runs a round of the open workload, and returns `Completed`. */
  | { readonly action: 'run'; readonly ms: number }
  /** Finishes the workload and closes its connections. */
  | { readonly action: 'close' }
  /** Returns the store's revision. */
  | { readonly action: 'revision' };

/** The result of one round. */
export interface Completed extends Timed {
  /** The number of acknowledged writes. */
  readonly writes: number;
}

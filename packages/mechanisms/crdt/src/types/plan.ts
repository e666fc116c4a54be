import type { DotRange } from '../dots.ts';
import type { Packed } from '../packed.ts';
import type { Content } from '../sequence/content.ts';
import type { InsertionPoint } from '../sequence/sequence.ts';

/** The effect of one mutation: at most one new entry or run, and the observed dots to remove. */
export interface Plan {
  readonly add?: { readonly field: string; readonly payload: Packed };
  readonly insert?: { readonly point: InsertionPoint; readonly content: Content };
  readonly remove: readonly DotRange[];
}

/** The writer of a mutation. */
export interface Author {
  readonly self: number;
  /** Wall clock in microseconds since 1970, or 0 if there is none. */
  readonly wall: number;
  /** Whether all replicas understand the resets of counters and the records of imports. */
  readonly resetsCounters: boolean;
}

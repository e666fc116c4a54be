import type { DotRange } from '../dots.ts';
import type { Content } from '../sequence/content.ts';
import type { InsertionPoint } from '../sequence/sequence.ts';

/** The effect of one mutation: at most one new entry or run, and the observed dots to remove. */
export interface Plan {
  readonly add?: { readonly field: string; readonly payload: Uint8Array };
  readonly insert?: { readonly point: InsertionPoint; readonly content: Content };
  readonly remove: readonly DotRange[];
}

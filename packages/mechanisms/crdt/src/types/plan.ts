import type { DotRange } from '../dots.ts';
import type { Content } from '../sequence/content.ts';
import type { Spot } from '../sequence/sequence.ts';

/** The effect of one mutation: at most one new entry or run, and the observed dots to remove. */
export interface Plan {
  readonly add?: { readonly field: string; readonly payload: Uint8Array };
  readonly insert?: { readonly spot: Spot; readonly content: Content };
  readonly remove: readonly DotRange[];
}

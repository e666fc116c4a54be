import type { HeightVotes } from './rounds/height-votes.ts';
import type { State } from './state.ts';

/** Number of decided heights whose votes are kept to detect equivocation. */
export const EVIDENCE_DEPTH = 16;

/** Keeps the votes of a newly decided height as potential evidence. */
export function remember(s: State, votes: HeightVotes): void {
  s.past.set(votes.height, votes);
  for (const height of s.past.keys()) if (height <= votes.height - EVIDENCE_DEPTH) s.past.delete(height);
}

import { EVIDENCE_DEPTH } from './evidence.ts';
import type { HeightVotes } from './rounds/height-votes.ts';
import type { State } from './state.ts';

/** Keeps the votes of a newly decided height as potential evidence. */
export function remember(s: State, votes: HeightVotes): void {
  s.past.set(votes.height, votes);
  for (const height of s.past.keys()) if (height <= votes.height - EVIDENCE_DEPTH) s.past.delete(height);
}

/**
 * @file The revision from which a rebuilt cluster continues. Revisions are fencing tokens, and neither a backup nor a
 * lagging member knows which ones were issued since, perhaps by another cluster from the same backup. All that those
 * share is the time, so the revision jumps to a count that grows with it, faster than a cluster writes.
 */
import { LIMITS } from '@hypersync/base';

const ORIGIN = Date.UTC(2026, 0, 1);
const REVISIONS_PER_MS = 50;
/** The smallest jump of a revision that is ahead of the clock. */
const MARGIN = 2 ** 30;
/** A clock or a client that leads beyond this is not believed, so that the cluster's later backups can be restored. */
export const HIGHEST_JUMP = 0.75 * LIMITS.savedRevision;

/**
 * @param known The highest revision known of the old cluster.
 * @param now The time in ms since the Unix epoch.
 * @param knownAt When the old cluster was at that revision.
 */
export function rebuiltRevision(known: number, now: number, knownAt: number = now): number {
  const countSince = (time: number): number => (now > time ? Math.floor(REVISIONS_PER_MS * (now - time)) : 0);
  const byClock = [countSince(ORIGIN), known + MARGIN + countSince(knownAt)];
  const revision = byClock.find((candidate) => candidate > known && candidate <= HIGHEST_JUMP);
  return revision ?? Math.max(known, Math.min(known + MARGIN, LIMITS.savedRevision));
}

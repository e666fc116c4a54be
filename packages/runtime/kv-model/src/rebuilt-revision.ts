/**
 * @file Chooses the revision from which a rebuilt cluster continues. Revisions are fencing tokens, so none may be
 * issued twice. Neither a backup nor a lagging member knows which revisions were issued later, perhaps by another
 * cluster that was restored from the same backup. Only the time is common to all of them, so the revision jumps to a
 * number that grows with the time, faster than a cluster can write.
 */
import { LIMITS } from '@hypersync/base';

const ORIGIN = Date.UTC(2026, 0, 1);
const REVISIONS_PER_MS = 50;
/** The smallest jump of a revision that is ahead of the clock. */
const MARGIN = 2 ** 30;
/**
 * The highest revision that a clock or a client can make the store jump to. The limit leaves room for later writes, so
 * that the cluster's later backups can be restored.
 */
export const HIGHEST_JUMP = 0.75 * LIMITS.savedRevision;

/**
 * Returns the first revision of a rebuilt cluster.
 *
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

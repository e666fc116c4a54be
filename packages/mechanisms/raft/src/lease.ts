/**
 * @file Log-based leader leases (LeaseGuard: Davis, Demirbas et al., SIGMOD 2026).
 *
 * Every entry carries its creation time. A new leader commits nothing until the last entry it inherited is definitely
 * older than the lease duration. So while the newest committed entry is definitely younger than that, no other leader
 * can have committed anything. The `clock` input supplies wall-clock time with an error bound. A node without a clock
 * holds no lease, and as a new leader it waits on its monotonic timer instead.
 *
 * In a leadership transfer, the old leader permanently releases its lease on all entries then in its log (`released`),
 * and the successor skips the wait if its own log ends at that index. This is safe however late TimeoutNow arrives and
 * even if the transfer is aborted, because the old leader regains a lease only by committing a later entry of its term.
 * Any leader elected after that commit has the entry (leader completeness) and waits. If the successor is elected
 * first, without the entry, the entry can no longer be committed.
 */
import { NO_SESSION_ID, type Micros } from '@hypersync/interface';
import type { Entry } from './entry.ts';
import type { RaftNode } from './node.ts';

/** Returns the creation time for a new entry. Both bounds are 0 if leases are off or this step has no clock reading. */
export function stamp(node: RaftNode): Pick<Entry, 'earliest' | 'latest'> {
  const clock = node.settings.lease > 0 ? freshClock(node) : null;
  return clock === null ? { earliest: 0, latest: 0 } : { earliest: clock.earliest, latest: clock.latest };
}

/** Returns the wall-clock bounds if the driver reported them in this step, and otherwise null. */
export function freshClock(node: RaftNode): RaftNode['clock'] {
  return node.clock !== null && node.clock.at === node.now ? node.clock : null;
}

/** Sets up the wait for the previous lease. Call it on becoming leader, before appending the term's first entry. */
export function guardAgainstOldLease(node: RaftNode): void {
  const { lease, electionTimeout } = node.settings;
  const last = node.log.lastIndex;
  node.firstOwn = last + 1;
  node.leaseGuard = null;
  if (lease === 0 || last === node.released) return;
  const longest = Math.max(lease, 2 * electionTimeout);
  node.leaseGuard = { latest: node.log.at(last)?.latest ?? 0, until: node.now + longest + Math.ceil(longest / 8) };
}

/** Drops the guard once the previous lease has expired. Returns whether this leader may commit. */
export function tryExpireOldLease(node: RaftNode): boolean {
  const guard = node.leaseGuard;
  if (guard === null) return true;
  const clock = freshClock(node);
  const isOld = guard.latest > 0 && clock !== null && clock.earliest > guard.latest + node.settings.lease;
  if (!isOld && node.now < guard.until) return false;
  node.leaseGuard = null;
  return true;
}

/** Returns the next time at which `tryExpireOldLease` can become true. */
export function guardDeadline(node: RaftNode): Micros {
  const guard = node.leaseGuard!;
  if (guard.latest === 0 || node.clock === null || node.clock.at !== node.now) return guard.until;
  const left = guard.latest + node.settings.lease - node.clock.earliest + 1;
  return Math.min(guard.until, Math.max(node.now + 1, node.clock.at + left));
}

/**
 * Returns whether the leader may serve a read at its commit index without contacting a quorum. A new leader may use its
 * predecessor's lease if all inherited entries are known to be committed, that is, if the paper's limbo region is
 * empty. The paper checks this per key; here it applies to all keys at once.
 */
export function leaseHolds(node: RaftNode): boolean {
  const { lease } = node.settings;
  const clock = freshClock(node);
  if (lease === 0 || clock === null || node.commit <= node.released) return false;
  const newest = node.log.at(node.commit);
  if (newest === undefined || newest.earliest === 0) return false;
  if (newest.term !== node.term && node.commit !== node.firstOwn - 1) return false;
  // A timestamp in the future means that a clock is wrong. Trusting it would extend the lease until that time.
  if (newest.earliest > clock.latest) return false;
  return clock.latest < newest.earliest + lease;
}

/** The fields of a no-op entry, which starts a term or renews a lease. */
export const NOOP = {
  kind: 'noop',
  proposer: '',
  boot: 0,
  serial: 0,
  session: NO_SESSION_ID,
  sequence: 0,
  value: new Uint8Array(0),
} as const;

/** @file Finds out what a cluster can take of an etcd snapshot. */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { EtcdKey, EtcdLease, EtcdSnapshotFile } from '@hypersync/etcd-api/snapshot';
import { KEY_OVERHEAD } from '@hypersync/host';
import { isReserved, placeLease, wideIdFor, type SavedEntry } from '@hypersync/kv-model';
import type { Context } from '../../context.ts';
import { progressOf } from '../file.ts';
import { LeasedKeys } from '../live-keys.ts';
import { printableKey } from './printable-key.ts';

export type UnfitReason = 'key-too-long' | 'reserved' | 'value-too-large' | 'lease';

export interface UnfitKey {
  /** See {@link printableKey}. */
  readonly key: string;
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly modRevision: number;
  readonly reason: UnfitReason;
}

/** A lease as the store will have it. */
export interface ImportedLease {
  readonly id: number;
  readonly wideId: string | undefined;
  readonly ttlSeconds: number;
  keys: number;
}

/** Counts the keys of an etcd snapshot that the cluster can take, and records those that it cannot. */
export class EtcdSurvey {
  /** The number of keys that fit, and what they count toward the quota. */
  entries = 0;
  bytes = 0;
  /** The size of the largest of them with its value. */
  largestBytes = 0;
  /** The keys that name a lease that the file lacks. They never expire in etcd, and are imported without one. */
  missingLeases = 0;
  readonly unfitKeys: UnfitKey[] = [];
  readonly unfitLeases = new Set<bigint>();
  /** The leases that fit, by their ID in etcd. */
  readonly leases = new Map<bigint, ImportedLease>();
  /** One key of each lease that has any, by its ID in the store. */
  readonly usedLeases = new Map<number, Uint8Array>();
  readonly leasedKeys = new LeasedKeys();

  constructor(leases: readonly EtcdLease[]) {
    const taken = new Map<number, bigint>();
    for (const { id: etcdId, ttlSeconds } of leases) {
      const id = placeLease(etcdId, (lease) => taken.get(lease));
      if (id === undefined || taken.has(id) || ttlSeconds > LIMITS.leaseSeconds) {
        this.unfitLeases.add(etcdId);
        continue;
      }
      taken.set(id, etcdId);
      this.leases.set(etcdId, { id, wideId: wideIdFor(etcdId, id), ttlSeconds: Math.max(1, ttlSeconds), keys: 0 });
    }
  }

  add(entry: EtcdKey): void {
    const { key, value, modRevision } = entry;
    const reason = this.#whyUnfit(entry);
    if (reason !== null) {
      const sizes = { keyBytes: key.length, valueBytes: value.length };
      this.unfitKeys.push({ key: printableKey(key), ...sizes, modRevision, reason });
      return;
    }
    this.entries++;
    this.bytes += key.length + value.length + KEY_OVERHEAD;
    this.largestBytes = Math.max(this.largestBytes, key.length + value.length);
    const lease = this.leases.get(entry.lease);
    if (lease !== undefined && lease.keys++ === 0) this.usedLeases.set(lease.id, Uint8Array.from(key));
    if (lease !== undefined) this.leasedKeys.add(key, entry.lease);
    if (lease === undefined && entry.lease !== 0n) this.missingLeases++;
  }

  /** Returns the entry for the store, or null if the key does not fit. */
  convert(entry: EtcdKey): SavedEntry | null {
    if (this.#whyUnfit(entry) !== null) return null;
    const lease = this.leases.get(entry.lease);
    // A key whose lease is not in the snapshot gets none. `missingLeases` counts such keys.
    return { ...entry, lease: lease?.id ?? 0, ttlSeconds: lease?.ttlSeconds ?? 0 };
  }

  #whyUnfit({ key, value, lease }: EtcdKey): UnfitReason | null {
    if (key.length > LIMITS.storeKeyBytes) return 'key-too-long';
    if (isReserved({ key })) return 'reserved';
    if (key.length + value.length > LIMITS.storeRequestBytes) return 'value-too-large';
    return this.unfitLeases.has(lease) ? 'lease' : null;
  }
}

/**
 * Reads all keys of a file.
 * @throws HS-2029 if it is damaged, HS-1008 if it exceeds a limit that leaving out single keys does not lift.
 */
export async function surveyFile(
  context: Context,
  { path, file }: { readonly path: string; readonly file: EtcdSnapshotFile },
): Promise<EtcdSurvey> {
  const { revision, leases } = file.facts;
  const survey = new EtcdSurvey(leases);
  const progress = progressOf(context, 'Verified');
  let highest = revision;
  for await (const entry of file.keys()) {
    survey.add(entry);
    highest = Math.max(highest, entry.version);
    progress(survey.entries);
  }
  const refuse = (what: string, limit: number, hint: string): HyperSyncError =>
    new HyperSyncError(codes.limitExceeded, `${path} has ${what}, and the limit is ${limit}.`, { hint });
  if (highest > LIMITS.savedRevision)
    throw refuse(`the revision or version ${highest}`, LIMITS.savedRevision, 'Copy the keys with etcdctl make-mirror.');
  if (survey.leases.size > LIMITS.leases)
    throw refuse(`${survey.leases.size} leases`, LIMITS.leases, 'Let some expire, and take another snapshot.');
  for (const [id, { keys }] of survey.leases) {
    if (keys <= LIMITS.requestKeys) continue;
    const hint = 'Move some to another lease, and take another snapshot.';
    throw refuse(`${keys} keys on the lease ${leaseText(id)}`, LIMITS.requestKeys, hint);
  }
  return survey;
}

/** Formats a lease ID as etcdctl does. */
export const leaseText = (id: bigint): string => id.toString(16).padStart(id < 0n ? 0 : 16, '0');

/**
 * @file The cluster's part in backups of the data keys: it exports the keys, restores them, and keeps a list of the
 * backup files.
 */
import { hash } from 'node:crypto';
import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { isPurpose, KEY_BACKUP_PREFIX } from '@hypersync/kv-model';
import { decodeEntries, encodeEntries, ENTRY_BYTES, type KeyEntry } from './key-entry.ts';
import type { KeyReplica } from './key-replica.ts';
import { BUCKETS, type KeyTable } from './key-table.ts';
import type { MissingKeys } from './missing-keys.ts';
import { recordsIn, type RecordStore } from './record-store.ts';

/** A page ends with the bucket that reaches this size. */
const PAGE_BYTES = 1024 * 1024;
const DISCARDS_PER_STEP = 1024;

/** What the cluster knows about a backup file. Times are in RFC 3339. */
export interface BackupRecord {
  /** The backup's ID, which stays the same when the file is rewritten with the current keys. */
  readonly id: string;
  /** The host and the path at which the file was last written or restored. */
  readonly location: string;
  readonly takenAt: string;
  readonly expiresAt: string;
  /** The number of tombstones in the file. */
  readonly destroyedKeys: number;
}

/** A backup on record, and whether it still holds keys that have been erased. */
export interface BackupStatus extends BackupRecord {
  /**
   * The number of keys that were destroyed since the file was written, and that the file may still hold. It is null if
   * the number is unknown, because the cluster has since lost keys or tombstones.
   */
  readonly pendingErasures: number | null;
}

/**
 * A backup's record as JSON in the store, where all members see it and the store's own backups include it. The
 * additional fields show whether the cluster still has the keys that it had when the file was written.
 */
interface StoredBackup extends BackupRecord {
  /** The ID of any one key that the cluster had; null if it had none. */
  readonly sampleKeyId: string | null;
  /** The digest of the cluster's tombstones, or null if the file lacked some of them. */
  readonly erasureDigest: string | null;
}

/** One page of an export of the data keys. */
export interface KeyPage {
  /** The entries of consecutive buckets. */
  readonly buckets: readonly Buffer[];
  /** The number of entries in them. */
  readonly entries: number;
  /** The bucket with which the next page starts; null on the last page. */
  readonly next: number | null;
}

/** What a restore did with the live keys that it was given. */
export interface RestoreCounts {
  readonly restored: number;
  /** The keys that the cluster already had. */
  readonly present: number;
  /** The keys that the cluster knows to be destroyed. */
  readonly erased: number;
  /** The keys whose retention has ended, which were recorded as destroyed. */
  readonly expired: number;
}

/** Runs with the IDs of the keys that are about to be destroyed. If it throws, none of them is. */
type BeforeDestruction = (keyIds: readonly string[]) => Promise<void>;

interface Deps {
  readonly table: KeyTable;
  readonly replica: KeyReplica;
  readonly store: RecordStore;
  readonly missing: MissingKeys;
}

/**
 * Exports and restores the data keys. Each method that reads or changes keys throws HS-2662 without a majority of the
 * members.
 */
export class KeyBackups {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Returns keys and tombstones in the clear, with every change that has completed. */
  async read(firstBucket: number): Promise<KeyPage> {
    const { table, replica } = this.#deps;
    await replica.catchUp();
    const buckets: Buffer[] = [];
    let next = firstBucket;
    let bytes = 0;
    for (; next < BUCKETS && bytes < PAGE_BYTES; next++) {
      const entries = encodeEntries(table.entriesIn(next));
      buckets.push(entries);
      bytes += entries.length;
    }
    return { buckets, entries: bytes / ENTRY_BYTES, next: next < BUCKETS ? next : null };
  }

  /**
   * Adds the keys and tombstones of a backup. A key that the cluster has destroyed, or whose retention has ended, does
   * not come back. The call is safe to repeat.
   *
   * @param before Runs before anything changes. It receives the IDs of the live keys that the backup's tombstones will
   * destroy, and what will happen to the backup's keys.
   * @throws HS-2661 if an entry is damaged, and HS-1008 if the cluster would have too many keys.
   */
  async restore(
    bytes: Buffer,
    before: (destroyedIds: readonly string[], counts: RestoreCounts) => Promise<void>,
  ): Promise<RestoreCounts> {
    const { table, replica } = this.#deps;
    const given = parseEntries(bytes);
    const now = await replica.catchUp();
    const counts = { restored: 0, present: 0, erased: 0, expired: 0 };
    const entries = given.map((entry): KeyEntry => {
      if (entry.state === 'destroyed') return entry;
      const outcome = outcomeOf(entry.expiresAt, table.get(entry.id), now);
      counts[outcome]++;
      return outcome === 'expired' ? { state: 'destroyed', id: entry.id } : entry;
    });
    if (table.size + entries.filter(({ id }) => !table.has(id)).length > LIMITS.dataKeys)
      throw new HyperSyncError(codes.limitExceeded, `A cluster can hold at most ${LIMITS.dataKeys} data keys.`);
    const destroyed = entries.filter(({ state, id }) => state === 'destroyed' && table.get(id)?.state === 'live');
    await before(
      destroyed.map(({ id }) => id),
      counts,
    );
    await replica.spread(entries);
    return counts;
  }

  /** Records the missing keys as destroyed, which gives up their values for good. Returns the number of values. */
  async discardMissing(before: BeforeDestruction): Promise<number> {
    const { replica, missing } = this.#deps;
    await replica.catchUp();
    const values = await missing.count();
    const { ids } = missing;
    for (let at = 0; at < ids.length; at += DISCARDS_PER_STEP) {
      const step = ids.slice(at, at + DISCARDS_PER_STEP);
      await before(step);
      await replica.spread(step.map((id) => ({ state: 'destroyed', id })));
    }
    return values;
  }

  /** Returns the backups on record, oldest first. */
  async list(options: { readonly local?: boolean } = {}): Promise<BackupStatus[]> {
    checkOptions('backups.list', options, { local: 'boolean?' } satisfies OptionRules<typeof options>);
    const { store } = this.#deps;
    const backups: BackupStatus[] = [];
    for await (const { value } of recordsIn(store, KEY_BACKUP_PREFIX, options)) {
      const stored = parseRecord(value);
      if (stored === null) continue;
      const { id, location, takenAt, expiresAt, destroyedKeys } = stored;
      backups.push({ id, location, takenAt, expiresAt, destroyedKeys, pendingErasures: this.#countPending(stored) });
    }
    return backups.sort((a, b) => Date.parse(a.takenAt) - Date.parse(b.takenAt));
  }

  /** Returns the backups that may hold a destroyed key. Without a quorum, it reads this member's copy of the store. */
  async outdated(options: { readonly local?: boolean } = {}): Promise<BackupStatus[]> {
    checkOptions('backups.outdated', options, { local: 'boolean?' } satisfies OptionRules<typeof options>);
    try {
      return (await this.list(options)).filter(({ pendingErasures }) => pendingErasures !== 0);
    } catch (thrown) {
      if (errorFrom(thrown).code === codes.unsupportedOperation) return [];
      if (options.local === true) throw thrown;
      return this.outdated({ local: true });
    }
  }

  /**
   * Puts a backup on record, or replaces its record. A copy at another path gets a record and an ID of its own.
   *
   * @throws HS-1008 if there are too many.
   */
  async register(record: BackupRecord): Promise<void> {
    const { store, table, replica } = this.#deps;
    await replica.catchUp();
    const known = await this.list();
    const id = chooseId(record, known);
    const others = known.filter((other) => other.id !== id);
    if (others.length >= LIMITS.keyBackups)
      throw new HyperSyncError(codes.limitExceeded, `At most ${LIMITS.keyBackups} key backups can be on record.`, {
        hint: 'Renew an existing file, or delete old ones and run hypersync personal-data keys forget for each.',
      });
    const erasureDigest = record.destroyedKeys === table.counts.destroyed ? table.erasureDigest : null;
    const stored: StoredBackup = { ...record, id, sampleKeyId: table.sampleKeyId, erasureDigest };
    await store.put(`${KEY_BACKUP_PREFIX}${id}/`, Buffer.from(JSON.stringify(stored)), []);
  }

  /** Takes a backup off the record, and returns whether it was there. */
  async forget(id: string): Promise<boolean> {
    return (await this.#deps.store.deletePrefix(`${KEY_BACKUP_PREFIX}${id}/`)) > 0;
  }

  #countPending({ destroyedKeys, sampleKeyId, erasureDigest }: StoredBackup): number | null {
    const { table } = this.#deps;
    const pending = table.counts.destroyed - destroyedKeys;
    if (pending < 0 || (sampleKeyId !== null && !table.has(sampleKeyId))) return null;
    return pending > 0 || erasureDigest === table.erasureDigest ? pending : null;
  }
}

/**
 * Returns a backup's path without its host, because a scheduled job in a container has another host name at each run.
 */
const pathOf = ({ location }: BackupRecord): string => location.slice(location.indexOf(':') + 1);

/**
 * Returns the ID in the file's header. If a file at another path already has that ID, this file is a copy and gets a
 * derived ID.
 */
function chooseId(record: BackupRecord, known: readonly BackupRecord[]): string {
  const copyId = hash('sha256', `${record.id} ${pathOf(record)}`).slice(0, record.id.length);
  const isCopy = known.some(
    (other) => other.id === copyId || (other.id === record.id && pathOf(other) !== pathOf(record)),
  );
  return isCopy ? copyId : record.id;
}

function outcomeOf(expiresAt: number | null, known: KeyEntry | undefined, now: number): keyof RestoreCounts {
  if (known !== undefined) return known.state === 'live' ? 'present' : 'erased';
  return expiresAt !== null && expiresAt <= now ? 'expired' : 'restored';
}

function parseEntries(bytes: Buffer): readonly KeyEntry[] {
  try {
    const entries = decodeEntries(bytes);
    if (entries.every((entry) => entry.state === 'destroyed' || isPurpose(entry.purpose))) return entries;
  } catch (thrown) {
    if (!(thrown instanceof RangeError)) throw thrown;
  }
  throw new HyperSyncError(codes.invalidPersonalDataRequest, 'The request holds a damaged data key.');
}

/** Parses a backup's record. Returns null for any other value, which a client may have written under the prefix. */
function parseRecord(value: Uint8Array): StoredBackup | null {
  try {
    const fields = Object(JSON.parse(Buffer.from(value).toString()));
    const { id, location, takenAt, expiresAt, destroyedKeys, sampleKeyId, erasureDigest = null } = fields;
    const isValid = [id, location, takenAt, expiresAt].every((field) => typeof field === 'string');
    if (!isValid || !Number.isInteger(destroyedKeys)) return null;
    const evidence = { sampleKeyId: typeof sampleKeyId === 'string' ? sampleKeyId : null, erasureDigest };
    return { id, location, takenAt, expiresAt, destroyedKeys, ...evidence };
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError)) throw thrown;
    return null;
  }
}

import { concatBytes, LIMITS } from '@hypersync/base';
import type { AbiReader, AbiWriter } from '@hypersync/interface';
import {
  alternativeLeaseId,
  decodeSavedEntries,
  hasFeature,
  highestLimitsAt,
  isWideIdOf,
  KEY_BACKUP_RECORDS,
  narrowLeaseId,
  placeLease,
  wideIdFor,
  type RestoreBeginRequest,
  type SavedEntry,
} from '@hypersync/kv-model';
import type { Work } from '../../machine/work.ts';
import type { IsolatedKeyspace } from '../keyspace/isolated-keyspace.ts';
import { boundsOf, count, type Keyspace } from '../keyspace/keyspace.ts';
import { LeaseTable, type Lease } from '../leases/leases.ts';
import { bytesOfKey, keyOf, type Locator } from '../model/record.ts';
import { Refusal } from '../model/refusal.ts';
import { visitKeys } from '../keyspace/scans.ts';
import { maxKeysAt } from '../model/settings.ts';

/** What an encoded entry may have beyond the size of a request. */
const ENTRY_OVERHEAD = LIMITS.storeKeyBytes + 64;

/**
 * A restore in progress. Its entries go into a key space of their own, which no request sees until `commit`. A refusal
 * from any method means that the restore must be abandoned.
 */
export class Restore {
  readonly id: number;
  readonly exact: boolean;
  /** Whether the backup comes from a cluster without revisions. */
  readonly #isUnversioned: boolean;
  /** The highest revision in the backup. */
  #revision: number;
  /** The leases of the backup. */
  leases: LeaseTable;
  /** Whether the upload declares its leases, so that their owners are known. It is false at feature version 2. */
  declaresLeases = false;
  /** The start of an entry whose end has not arrived. */
  #partial: Uint8Array = new Uint8Array();
  /** The number of bytes received. */
  offset = 0;

  constructor({ id, exact, revision }: Omit<RestoreBeginRequest, 'type'>) {
    this.id = id;
    this.exact = exact;
    this.#isUnversioned = revision === 0;
    this.#revision = revision;
    this.leases = new LeaseTable(() => 0);
  }

  begin({ state }: Keyspace): void {
    state.staged = { space: { id: state.nextSpace++, revision: 0, keys: 0, bytes: 0 }, overlap: { keys: 0, bytes: 0 } };
  }

  *add(keyspace: Keyspace, bytes: Uint8Array, quotaBytes: number, featureVersion: number): Work {
    const maxEntryBytes = highestLimitsAt(featureVersion).requestBytes + ENTRY_OVERHEAD;
    let decoded: ReturnType<typeof decodeSavedEntries>;
    try {
      decoded = decodeSavedEntries(concatBytes([this.#partial, bytes]), maxEntryBytes);
    } catch {
      // Decoding depends only on the bytes, so every member refuses the same chunk.
      throw new Refusal('restore-invalid', this.offset);
    }
    // Release 0.2.0 fails to decode such an entry, and so stages none of the chunk.
    if (!hasFeature(featureVersion, 'savedLeases') && decoded.entries.some(({ owner }) => owner !== undefined))
      throw new Refusal('restore-invalid', this.offset);
    for (const entry of decoded.entries) {
      this.#stage(keyspace, entry, featureVersion);
      yield;
    }
    this.#partial = Uint8Array.from(decoded.rest);
    this.offset += bytes.length;
    this.#checkQuota(keyspace.state.staged!.space.bytes, quotaBytes);
  }

  /**
   * Makes the staged space the active one in its last step, and returns the number of restored keys. The history starts
   * anew.
   */
  *commit(
    keyspace: IsolatedKeyspace,
    leases: LeaseTable,
    length: number,
    quotaBytes: number,
    featureVersion: number,
  ): Work<number> {
    if (length !== this.offset || this.#partial.length > 0) throw new Refusal('restore-invalid', this.offset);
    const { keys } = keyspace.state.staged!.space;
    if (this.declaresLeases && !this.exact) {
      if (hasFeature(featureVersion, 'alternativeStoreIds')) yield* this.#alignStoreIds(keyspace, leases);
      yield* this.#separateOwners(keyspace, leases);
    }
    if (hasFeature(featureVersion, 'restoreKeepsKeyBackups'))
      yield* this.#keepKeyBackupRecords(keyspace, featureVersion);
    this.#activate(keyspace, leases, quotaBytes);
    if (hasFeature(featureVersion, 'lockClaims') && this.exact) leases.claims.restoredAt = keyspace.state.revision;
    return keys;
  }

  /** Gives each saved lease the store ID of the live lease with its etcd ID, or one that no other lease has. */
  *#alignStoreIds(keyspace: Keyspace, live: LeaseTable): Work {
    const storeIdFor = (etcdId: bigint): number | undefined => {
      const same = placeLease(etcdId, (id) => live.etcdIdOf(id));
      if (same !== undefined && live.find(same) !== undefined) return same;
      return placeLease(etcdId, (id) => live.etcdIdOf(id) ?? this.leases.etcdIdOf(id));
    };
    // The first round can free the store ID that another saved lease has to take.
    for (let round = 0; round < 2; round++) {
      const saved = [...this.leases.values()];
      for (const lease of saved) {
        const etcdId = BigInt(lease.wideId ?? lease.id);
        const id = storeIdFor(etcdId);
        if (id !== undefined && this.leases.find(id) === undefined)
          yield* this.#moveLease(keyspace, lease, id, wideIdFor(etcdId, id));
        yield;
      }
    }
  }

  /** Gives a saved lease a different ID if its ID belongs to a live lease with a different owner or wide ID. */
  *#separateOwners(keyspace: Keyspace, live: LeaseTable): Work {
    const isForeign = (id: number, owner: string): boolean => (live.find(id)?.owner ?? owner) !== owner;
    const collides = ({ id, wideId, owner }: Lease): boolean =>
      isForeign(id, owner) || (live.find(id) ?? { wideId }).wideId !== wideId;
    const colliding = [...this.leases.values()].filter(collides);
    for (const lease of colliding) {
      let id = alternativeLeaseId(lease.id, lease.owner);
      while (isForeign(id, lease.owner) || this.leases.find(id) !== undefined) id++;
      yield* this.#moveLease(keyspace, lease, id, undefined);
      yield;
    }
  }

  *#moveLease(keyspace: Keyspace, lease: Lease, id: number, wideId: Lease['wideId']): Work {
    const { space } = keyspace.state.staged!;
    for (const key of keyspace.index.leased(lease.id)) {
      const staged = keyspace.index.get(space.id, key);
      if (staged?.lease !== lease.id) continue;
      keyspace.append({
        ...keyspace.log.read(staged.locator)!,
        kind: 'staged',
        lease: id,
        wideLease: wideId,
        previous: 0,
      });
      yield;
    }
    this.leases.remove(lease);
    this.leases.add({ ...lease, id, wideId });
  }

  /**
   * Stages the current records of key backups in place of the saved records, because a restore does not change the
   * backup files that they describe.
   */
  *#keepKeyBackupRecords(keyspace: IsolatedKeyspace, featureVersion: number): Work {
    const locators: Locator[] = [];
    const bounds = boundsOf(KEY_BACKUP_RECORDS);
    yield* visitKeys(keyspace, bounds, keyspace.state.revision, (_, { locator }) => locators.push(locator) > 0);
    const unversioned = { createRevision: 0, modRevision: 0, version: 0, lease: 0, ttlSeconds: 0 };
    for (const locator of locators) {
      const { key, value } = keyspace.recordAt(locator)!;
      this.#stage(keyspace, { key: bytesOfKey(key), value, ...unversioned }, featureVersion);
      yield;
    }
  }

  #activate(keyspace: Keyspace, leases: LeaseTable, quotaBytes: number): void {
    const { state } = keyspace;
    const { active, staged } = state;
    const { space, overlap } = staged!;
    const kept = this.exact
      ? { keys: 0, bytes: 0 }
      : { keys: active.keys - overlap.keys, bytes: active.bytes - overlap.bytes };
    if (space.bytes + kept.bytes > active.bytes) this.#checkQuota(space.bytes + kept.bytes, quotaBytes);
    // The revision never goes back, and passes that of the backup, so that fencing tokens keep growing.
    state.revision = state.compactRevision = space.revision = Math.max(state.revision, this.#revision) + 1;
    state.former = { ...active, ...kept };
    state.active = space;
    state.mergeCursor = kept.keys > 0 ? '' : null;
    state.staged = null;
    if (this.exact) for (const lease of leases.values()) leases.remove(lease);
    else if (leases.require(this.id).keys === 0) leases.remove(leases.require(this.id));
    for (const lease of this.leases.values()) {
      const existing = leases.find(lease.id);
      if (existing === undefined) leases.add(lease);
      else existing.keys += lease.keys;
    }
  }

  write(writer: AbiWriter): void {
    writer.uint(this.id);
    writer.flag(this.exact);
    writer.flag(this.#isUnversioned);
    writer.uint(this.#revision);
    writer.uint(this.offset);
    writer.bytes(this.#partial);
    this.leases.write(writer);
  }

  static read(reader: AbiReader): Restore {
    const restore = new Restore({ id: reader.uint(), exact: reader.flag(), revision: reader.flag() ? 0 : 1 });
    restore.#revision = reader.uint();
    restore.offset = reader.uint();
    restore.#partial = reader.bytes();
    restore.leases = LeaseTable.read(reader, () => 0);
    return restore;
  }

  #stage(keyspace: Keyspace, entry: SavedEntry, featureVersion: number): void {
    if (!isValid(entry, featureVersion)) throw new Refusal('restore-invalid', this.offset);
    const { space, overlap } = keyspace.state.staged!;
    const { value, lease, ttlSeconds, owner } = entry;
    if (owner !== undefined) {
      this.leases.grant(lease, ttlSeconds, 0, owner, entry.wideLease);
      this.declaresLeases = true;
      return;
    }
    const key = keyOf(entry.key);
    if (lease !== 0) {
      const attached = this.leases.find(lease) ?? this.leases.grant(lease, ttlSeconds);
      if (++attached.keys > maxKeysAt(featureVersion)) throw new Refusal('lease-full', lease);
    }
    const { createRevision, modRevision, version } =
      this.exact && entry.modRevision !== 0 ? entry : { createRevision: 0, modRevision: 0, version: 1 };
    this.#revision = Math.max(this.#revision, entry.modRevision);
    const repeated = keyspace.index.get(space.id, key);
    if (repeated === undefined) count(overlap, 1, key, keyspace.get(key));
    count(space, -1, key, repeated);
    const wideLease = this.leases.find(lease)?.wideId;
    const record = { key, value, createRevision, modRevision, version, lease, wideLease, previous: 0 };
    count(space, 1, key, keyspace.append({ kind: 'staged', space: space.id, ...record }));
  }

  /** Clusters without revisions let concurrent writes exceed the quota by up to a third, and so may their backups. */
  #checkQuota(bytes: number, quotaBytes: number): void {
    if (3 * bytes > (this.#isUnversioned ? 4 : 3) * quotaBytes) throw new Refusal('restore-full', quotaBytes);
  }
}

function isStoreIdAt(featureVersion: number, wideLease: string, lease: number): boolean {
  if (!isWideIdOf(wideLease, lease)) return false;
  return hasFeature(featureVersion, 'alternativeStoreIds') || narrowLeaseId(BigInt(wideLease)) === lease;
}

function isValid(entry: SavedEntry, featureVersion: number): boolean {
  const { key, createRevision, modRevision, version, lease, wideLease, ttlSeconds, owner } = entry;
  const hasRevisions = createRevision >= 1 && createRevision <= modRevision && version >= 1;
  return (
    key.length <= LIMITS.storeKeyBytes &&
    Math.max(modRevision, version) <= LIMITS.savedRevision &&
    (modRevision === 0 || hasRevisions) &&
    (wideLease === undefined || isStoreIdAt(featureVersion, wideLease, lease)) &&
    (lease === 0 ? owner === undefined : ttlSeconds >= 1 && ttlSeconds <= highestLimitsAt(featureVersion).leaseSeconds)
  );
}

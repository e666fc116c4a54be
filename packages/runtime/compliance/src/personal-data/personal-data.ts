import { randomBytes } from 'node:crypto';
import { codes, errorFrom, HyperSyncError, LIMITS, type Clock } from '@hypersync/base';
import { checkInput } from './check-input.ts';
import { decrypt, encrypt, prefixOf, storeKeyOf } from './envelope.ts';
import { hashSubject, type DataKey, type KeyEntry } from './key-entry.ts';
import type { KeyReplica, SubjectKeys } from './key-replica.ts';
import type { KeyTable } from './key-table.ts';
import type { MissingKeys } from './missing-keys.ts';
import type { RecordStore, StoredRecord } from './record-store.ts';

/** Selects the data of a subject: for one purpose, or for all. */
export interface SubjectSelector {
  readonly subject: string;
  readonly purpose?: string | undefined;
}

/** Identifies one personal value. */
export interface ValueAddress {
  readonly subject: string;
  readonly purpose: string;
  readonly name: string;
}

/** A personal value. Times are in Unix ms. */
export interface PersonalValue {
  readonly purpose: string;
  readonly name: string;
  readonly value: Uint8Array;
  readonly writtenAt: number;
  readonly expiresAt: number | null;
}

/** Says that a result may lack values, because their key is missing. */
export interface PossiblyIncomplete {
  /** The number of such values in the cluster, any of which may be the subject's. It is absent if there are none. */
  readonly missingValues?: number;
}

export interface ValuePage extends PossiblyIncomplete {
  readonly values: readonly PersonalValue[];
  /** Pass it as `after` to get the next page. Null on the last page. */
  readonly next: string | null;
}

export interface Retention {
  readonly purpose: string;
  readonly expiresAt: number | null;
}

export interface Erasure extends PossiblyIncomplete {
  /** The IDs of the keys that this request destroyed. The audit log has the same IDs. */
  readonly keyIds: readonly string[];
  /** The members that have not confirmed. They destroy their copies when they can reach another member. */
  readonly unconfirmed: readonly string[];
}

/** Runs with the IDs of the keys that are about to change. If it throws, none of them does. */
export type BeforeChange = (keyIds: readonly string[]) => Promise<void>;

export interface PersonalDataDeps {
  readonly table: KeyTable;
  readonly replica: KeyReplica;
  readonly store: RecordStore;
  readonly missing: MissingKeys;
  readonly clock: Clock;
  /** Records that keys are about to be destroyed because their retention has ended. */
  readonly expiring: (keyIds: readonly string[]) => void;
}

/**
 * Stores values that are encrypted with one key for each data subject and purpose. Destroying that key makes every copy
 * of them unreadable. Each method throws HS-2661 for invalid input, and HS-2662 without a majority of the members.
 * While the cluster has values whose key is missing, a method that finds nothing throws HS-2666.
 */
export class PersonalData {
  readonly #deps: PersonalDataDeps;

  /** @internal */
  constructor(deps: PersonalDataDeps) {
    this.#deps = deps;
  }

  /** Writes a value. `retainSeconds` starts or extends the retention period of its purpose, and never shortens it. */
  async put(request: ValueAddress & { value: Uint8Array; retainSeconds?: number | undefined }): Promise<Retention> {
    const { store, clock } = this.#deps;
    const { purpose, name, value, retainSeconds } = request;
    checkInput(request);
    store.checkAvailable();
    let keys = await this.#keysOf(request);
    const changes = keys.length > 0 ? this.#extended(keys, retainSeconds) : [this.#newKey(request)];
    if (changes.length > 0) keys = await this.#keysOf(request, changes);
    // Two members can create a key at the same time. Writers then agree on the first one.
    const [key, ...others] = keys;
    if (key === undefined)
      throw new HyperSyncError(codes.dataKeysUnavailable, 'The subject was erased while the value was being written.');
    const replaced = others.map((other) => storeKeyOf(other, name));
    await store.put(storeKeyOf(key, name), encrypt(key, { name, value, writtenAt: clock.now() }), replaced);
    return { purpose, expiresAt: key.expiresAt };
  }

  /** Returns a value, or undefined if there is none. */
  async get(address: ValueAddress): Promise<PersonalValue | undefined> {
    checkInput(address);
    const found = await this.#latest(await this.#keysOf(address), address.name);
    if (found === undefined) await this.#checkMissing(false);
    return found;
  }

  /** Deletes a value, and returns whether it existed. Its old copies stay readable until the subject is erased. */
  async delete(address: ValueAddress): Promise<boolean> {
    checkInput(address);
    let deleted = 0;
    for (const key of await this.#keysOf(address))
      deleted += await this.#deps.store.deletePrefix(storeKeyOf(key, address.name));
    if (deleted === 0) await this.#checkMissing(false);
    return deleted > 0;
  }

  /** Returns one page of a subject's values. */
  async list(request: SubjectSelector & { readonly after?: string | undefined }): Promise<ValuePage> {
    checkInput(request);
    const { after = '' } = request;
    const page = await this.#pageOf(await this.#keysOf(request), after);
    const hasFound = page.values.length > 0 || page.next !== null || after !== '';
    return { ...page, ...(await this.#checkMissing(hasFound)) };
  }

  /** Sets when the selected data is erased, from now. Null keeps it. It returns the purposes that it changed. */
  async setRetention(
    request: SubjectSelector & { readonly retainSeconds: number | null },
    before?: BeforeChange,
  ): Promise<Retention[]> {
    checkInput(request);
    const changes = (await this.#keysOf(request)).map((key) => this.#retained(key, request.retainSeconds));
    await before?.(changes.map(({ id }) => id));
    const keys = await this.#keysOf(request, changes);
    if (keys.length === 0) await this.#checkMissing(false);
    const retentions = new Map(keys.map(({ purpose, expiresAt }) => [purpose, { purpose, expiresAt }]));
    return [...retentions.values()].sort((a, b) => (a.purpose < b.purpose ? -1 : 1));
  }

  /** Destroys the keys of the selected data on all members. It is safe to repeat. */
  async erase(selector: SubjectSelector, before?: BeforeChange): Promise<Erasure> {
    checkInput(selector);
    const subjectHash = hashSubject(selector.subject);
    const found = await this.#deps.replica.settle(subjectHash, [], 'all');
    const keyIds = forPurpose(found.keys, selector).map(({ id }) => id);
    await before?.(keyIds);
    const { unconfirmed } = keyIds.length === 0 ? found : await this.#destroy(subjectHash, keyIds, 'all');
    // An erasure needs no store, so it also works without a quorum or a total order. It then has only the last count.
    const { missing } = this.#deps;
    const missingValues = await missing.count().catch((thrown: unknown) => {
      if (keyIds.length === 0 && errorFrom(thrown).code !== codes.unsupportedOperation) throw thrown;
      return missing.values ?? 0;
    });
    return { keyIds, unconfirmed, ...reportMissing(missingValues, keyIds.length > 0) };
  }

  /** @internal Settles a subject's keys, destroys those whose retention has ended, and returns the others. */
  async syncAndExpireKeys(subjectHash: string, changes: readonly KeyEntry[] = []): Promise<readonly DataKey[]> {
    const { keys, now } = await this.#deps.replica.settle(subjectHash, changes, 'majority');
    const expired = keys.filter(({ expiresAt }) => expiresAt !== null && expiresAt <= now).map(({ id }) => id);
    if (expired.length === 0) return keys;
    this.#deps.expiring(expired);
    return (await this.#destroy(subjectHash, expired, 'majority')).keys;
  }

  /** @deprecated Use {@link syncAndExpireKeys}. */
  liveKeys(subjectHash: string, changes: readonly KeyEntry[] = []): Promise<readonly DataKey[]> {
    return this.syncAndExpireKeys(subjectHash, changes);
  }

  async #keysOf(selector: SubjectSelector, changes?: readonly KeyEntry[]): Promise<readonly DataKey[]> {
    return forPurpose(await this.syncAndExpireKeys(hashSubject(selector.subject), changes), selector);
  }

  async #checkMissing(hasFound: boolean): Promise<PossiblyIncomplete> {
    return reportMissing(await this.#deps.missing.count(), hasFound);
  }

  async #pageOf(keys: readonly DataKey[], after: string): Promise<ValuePage> {
    const values: PersonalValue[] = [];
    let bytes = 0;
    for (const key of keys) {
      const siblings = keys.filter((other) => other !== key && other.purpose === key.purpose);
      const { records, more } = await this.#deps.store.list(prefixOf(key.id), { after });
      for (const record of records) {
        const value = valueOf(key, record);
        const newer = await this.#latest(siblings, value.name, record.revision);
        if (newer === undefined) values.push(value);
        bytes += record.value.length;
        const isFull = bytes >= LIMITS.rangeBytes || values.length >= LIMITS.rangeKeys;
        if (isFull || (more && record === records.at(-1))) return { values, next: record.key };
      }
    }
    return { values, next: null };
  }

  /** Returns the last write of a name under any of the keys. A purpose has several after a race or a restore. */
  async #latest(keys: readonly DataKey[], name: string, afterRevision = 0): Promise<PersonalValue | undefined> {
    let latest: readonly [DataKey, StoredRecord] | undefined;
    for (const key of keys) {
      const record = await this.#deps.store.get(storeKeyOf(key, name));
      if (record !== undefined && record.revision > (latest?.[1].revision ?? afterRevision)) latest = [key, record];
    }
    return latest && valueOf(...latest);
  }

  async #destroy(subjectHash: string, ids: readonly string[], waitFor: 'majority' | 'all'): Promise<SubjectKeys> {
    const tombstones = ids.map((id) => ({ state: 'destroyed', id }) as const);
    const settled = await this.#deps.replica.settle(subjectHash, tombstones, waitFor);
    // The ciphertext is already unreadable. If it cannot be deleted now, the periodic sweep deletes it.
    await Promise.allSettled(ids.map((id) => this.#deps.store.deletePrefix(prefixOf(id))));
    return settled;
  }

  #newKey({ subject, purpose, retainSeconds }: ValueAddress & { retainSeconds?: number | undefined }): DataKey {
    const { table } = this.#deps;
    const subjectHash = hashSubject(subject);
    const { live, destroyed } = table.counts;
    if (live + destroyed >= LIMITS.dataKeys)
      throw new HyperSyncError(
        codes.limitExceeded,
        `The cluster has reached its limit of ${LIMITS.dataKeys} data keys.`,
      );
    if (table.keysOf(subjectHash).length >= LIMITS.purposesPerSubject)
      throw new HyperSyncError(
        codes.limitExceeded,
        `A subject may have at most ${LIMITS.purposesPerSubject} purposes.`,
      );
    const [id, secret] = [randomBytes(16).toString('hex'), randomBytes(32)];
    const key = { state: 'live', id, subjectHash, purpose, secret, expiresAt: null, updatedAt: 0 } as const;
    return this.#retained(key, retainSeconds ?? null);
  }

  /** Returns the keys that `seconds` would keep for longer, with that change. */
  #extended(keys: readonly DataKey[], seconds: number | undefined): readonly DataKey[] {
    if (seconds === undefined) return [];
    const end = this.#deps.clock.now() + 1000 * seconds;
    return keys
      .filter(({ expiresAt }) => expiresAt !== null && expiresAt < end)
      .map((key) => this.#retained(key, seconds));
  }

  #retained(key: DataKey, seconds: number | null): DataKey {
    const now = this.#deps.clock.now();
    const expiresAt = seconds === null ? null : now + 1000 * seconds;
    return { ...key, expiresAt, updatedAt: Math.max(now, key.updatedAt + 1) };
  }
}

/** @throws HS-2666 if a request has found nothing, although its subject may have values whose key is missing. */
function reportMissing(missingValues: number, hasFound: boolean): PossiblyIncomplete {
  if (missingValues === 0) return {};
  if (hasFound) return { missingValues };
  const values = missingValues === 1 ? '1 personal value' : `${missingValues} personal values`;
  throw new HyperSyncError(
    codes.dataKeysMissing,
    `The cluster cannot tell whether it holds this data, because it has ${values} whose data key is missing.`,
    { details: { missingValues } },
  );
}

function forPurpose(keys: readonly DataKey[], { purpose }: SubjectSelector): readonly DataKey[] {
  return keys.filter((key) => purpose === undefined || key.purpose === purpose);
}

function valueOf(key: DataKey, record: StoredRecord): PersonalValue {
  return { purpose: key.purpose, ...decrypt(key, record.key, record.value), expiresAt: key.expiresAt };
}

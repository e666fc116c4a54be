import { codes, errorFrom, HyperSyncError, LIMITS, type Clock } from '@hypersync/base';
import { checkPersonalFields, checkPersonalInput, checkPurposeIsSet } from '@hypersync/kv-model';
import { decrypt, encrypt, prefixOf, storeKeyOf } from './envelope.ts';
import { hashSubject, type DataKey, type KeyEntry } from './key-entry.ts';
import {
  createKeyMaterial,
  keyForWriting,
  ownerTagFor,
  ownerTagOf,
  selectByOwner,
  type OwnerSelector,
} from './key-owner.ts';
import type { KeyReplica, SubjectKeys } from './key-replica.ts';
import type { KeyTable } from './key-table.ts';
import type { MissingKeys } from './missing-keys.ts';
import type { RecordStore, StoredRecord } from './record-store.ts';

/** Selects the data of a subject: for one purpose, or for all. */
export interface SubjectSelector extends OwnerSelector {
  readonly subject: string;
  readonly purpose?: string | undefined;
}

/** Identifies one personal value. */
export interface ValueAddress extends OwnerSelector {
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

/** One page of a subject's values. */
export interface ValuePage extends PossiblyIncomplete {
  readonly values: readonly PersonalValue[];
  /** Pass it as `after` to get the next page. Null on the last page. */
  readonly next: string | null;
}

/** When the data of one purpose is erased, in Unix ms, or null if it is kept. */
export interface Retention {
  readonly purpose: string;
  readonly expiresAt: number | null;
}

/** The result of an erasure. */
export interface Erasure extends PossiblyIncomplete {
  /** The IDs of the keys that this request destroyed. The audit log has the same IDs. */
  readonly keyIds: readonly string[];
  /** The members that have not confirmed. They destroy their copies when they can reach another member. */
  readonly unconfirmed: readonly string[];
}

/** Runs with the IDs, purposes and owners of the keys that a request will use. If it throws, the request ends. */
export type BeforeUse = (
  keyIds: readonly string[],
  purposes: readonly string[],
  ownerTags: readonly (string | null)[],
) => Promise<void>;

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

  /** Writes a value. `retainSeconds` starts or extends its purpose's retention period, and is refused if shorter. */
  async put(
    request: ValueAddress & { value: Uint8Array; retainSeconds?: number | undefined },
    before?: BeforeUse,
  ): Promise<Retention> {
    const { store, clock } = this.#deps;
    const { purpose, name, value, retainSeconds } = request;
    checkPersonalInput(request);
    store.checkAvailable();
    let keys = await this.#keysOf(request);
    if (retainSeconds !== undefined) this.#refuseShortening(keys, retainSeconds);
    const created = keyForWriting(keys, request) === undefined ? [this.#newKey(request, keys[0])] : [];
    const changes = [...created, ...this.#extended([...keys, ...created], retainSeconds)];
    if (changes.length > 0) keys = await this.#keysOf(request, changes);
    const key = keyForWriting(keys, request);
    if (key === undefined)
      throw new HyperSyncError(codes.dataKeysUnavailable, 'The subject was erased while the value was being written.');
    const others = keys.filter((other) => other !== key);
    await runBeforeUse([key, ...others], before);
    const replaced = others.map((other) => storeKeyOf(other, name));
    await store.put(storeKeyOf(key, name), encrypt(key, { name, value, writtenAt: clock.now() }), replaced);
    return { purpose, expiresAt: key.expiresAt };
  }

  /** Returns a value, or undefined if there is none. */
  async get(address: ValueAddress, before?: BeforeUse): Promise<PersonalValue | undefined> {
    checkPersonalInput(address);
    const found = await this.#latest(await runBeforeUse(await this.#keysOf(address), before), address.name);
    if (found === undefined) await this.#checkMissing({ hasFound: false });
    return found;
  }

  /** Deletes a value, and returns whether it existed. Its old copies stay readable until the subject is erased. */
  async delete(address: ValueAddress, before?: BeforeUse): Promise<boolean> {
    checkPersonalInput(address);
    let deleted = 0;
    for (const key of await runBeforeUse(await this.#keysOf(address), before))
      deleted += await this.#deps.store.deletePrefix(storeKeyOf(key, address.name));
    if (deleted === 0) await this.#checkMissing({ hasFound: false });
    return deleted > 0;
  }

  /** Returns one page of a subject's values. */
  async list(
    request: SubjectSelector & { readonly after?: string | undefined },
    before?: BeforeUse,
  ): Promise<ValuePage> {
    checkSelector(request);
    const { after = '' } = request;
    const page = await this.#pageOf(await runBeforeUse(await this.#keysOf(request), before), after);
    const hasFound = page.values.length > 0 || page.next !== null || after !== '';
    return { ...page, ...(await this.#checkMissing({ hasFound })) };
  }

  /**
   * Sets the time from now after which the selected data is erased. With null, the data is kept. Returns the purposes
   * that were changed.
   */
  async setRetention(
    request: SubjectSelector & { readonly retainSeconds: number | null },
    before?: BeforeUse,
  ): Promise<Retention[]> {
    checkSelector(request);
    checkPurposeIsSet(request);
    const changes = (await this.#keysOf(request)).map((key) => this.#withRetention(key, request.retainSeconds));
    await runBeforeUse(changes, before);
    const keys = await this.#keysOf(request, changes);
    if (keys.length === 0) await this.#checkMissing({ hasFound: false });
    const retentions = new Map(keys.map(({ purpose, expiresAt }) => [purpose, { purpose, expiresAt }]));
    return [...retentions.values()].sort((a, b) => (a.purpose < b.purpose ? -1 : 1));
  }

  /** Destroys the keys of the selected data on all members. It is safe to repeat. */
  async erase(selector: SubjectSelector, before?: BeforeUse): Promise<Erasure> {
    checkSelector(selector);
    checkPurposeIsSet(selector);
    const subjectHash = hashSubject(selector.subject);
    const found = await this.#deps.replica.settle(subjectHash, [], 'all');
    const keyIds = (await runBeforeUse(select(found.keys, selector), before)).map(({ id }) => id);
    const { unconfirmed } = keyIds.length === 0 ? found : await this.#destroy(subjectHash, keyIds, 'all');
    // An erasure does not need the store, so it must also succeed without a quorum or a total order. If the values
    // cannot be counted, the last count is reported.
    const { missing } = this.#deps;
    const missingValues = await missing.count().catch((thrown: unknown) => {
      if (keyIds.length === 0 && errorFrom(thrown).code !== codes.unsupportedOperation) throw thrown;
      return missing.values ?? 0;
    });
    return { keyIds, unconfirmed, ...reportMissing(missingValues, keyIds.length > 0) };
  }

  /** @internal Synchronizes a subject's keys, destroys those whose retention has ended, and returns the live keys. */
  async syncAndExpireKeys(subjectHash: string, changes: readonly KeyEntry[] = []): Promise<readonly DataKey[]> {
    const { keys, now } = await this.#deps.replica.settle(subjectHash, changes, 'majority');
    const expired = keys.filter(({ expiresAt }) => expiresAt !== null && expiresAt <= now).map(({ id }) => id);
    if (expired.length === 0) return keys;
    this.#deps.expiring(expired);
    return (await this.#destroy(subjectHash, expired, 'majority')).keys;
  }

  async #keysOf(selector: SubjectSelector, changes?: readonly KeyEntry[]): Promise<readonly DataKey[]> {
    return select(await this.syncAndExpireKeys(hashSubject(selector.subject), changes), selector);
  }

  async #checkMissing({ hasFound }: { readonly hasFound: boolean }): Promise<PossiblyIncomplete> {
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

  /** Returns the last write of a name under any of the keys. A purpose has several keys after a race or a restore. */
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

  /**
   * Creates a key.
   * @param shared A shared key of the subject and purpose, whose retention period the new key takes over.
   */
  #newKey(request: ValueAddress & { retainSeconds?: number | undefined }, shared: DataKey | undefined): DataKey {
    const { tenant, subject, purpose, retainSeconds } = request;
    const { table } = this.#deps;
    const subjectHash = hashSubject(subject);
    const { live, destroyed } = table.counts;
    if (live + destroyed >= LIMITS.dataKeys)
      throw new HyperSyncError(
        codes.limitExceeded,
        `The cluster has reached its limit of ${LIMITS.dataKeys} data keys.`,
      );
    const known = table.keysOf(subjectHash);
    const own = known.filter((key) => ownerTagOf(key) === ownerTagFor(tenant));
    if (own.length >= LIMITS.purposesPerSubject || known.length >= LIMITS.keysPerSubjectId)
      throw new HyperSyncError(
        codes.limitExceeded,
        `A subject may have at most ${LIMITS.purposesPerSubject} purposes, and the subjects of all tenants with one ID at most ${LIMITS.keysPerSubjectId}.`,
      );
    const material = createKeyMaterial(tenant);
    const key = { state: 'live', ...material, subjectHash, purpose, expiresAt: null, updatedAt: 0 } as const;
    const retained = this.#withRetention(key, retainSeconds ?? null);
    return shared === undefined ? retained : { ...retained, expiresAt: shared.expiresAt };
  }

  /** A shorter period would erase the other values of the purpose early, which the right to write does not allow. */
  #refuseShortening(keys: readonly DataKey[], seconds: number): void {
    const now = this.#deps.clock.now();
    // The member that set the period may have a clock that is ahead of this one.
    const outlasts = ({ expiresAt, updatedAt }: DataKey): boolean =>
      expiresAt === null || expiresAt > Math.max(now, updatedAt) + 1000 * seconds;
    if (!keys.some(outlasts)) return;
    throw new HyperSyncError(
      codes.invalidPersonalDataRequest,
      'The data of this subject and purpose is kept for longer than the given period, and a put cannot shorten that.',
      { hint: 'Leave out the period, or shorten it first, as with hypersync personal-data retention.' },
    );
  }

  /** Returns the keys whose retention `seconds` would extend, with the extended retention. */
  #extended(keys: readonly DataKey[], seconds: number | undefined): readonly DataKey[] {
    if (seconds === undefined) return [];
    const end = this.#deps.clock.now() + 1000 * seconds;
    return keys
      .filter(({ expiresAt }) => expiresAt !== null && expiresAt < end)
      .map((key) => this.#withRetention(key, seconds));
  }

  #withRetention(key: DataKey, seconds: number | null): DataKey {
    const now = this.#deps.clock.now();
    const expiresAt = seconds === null ? null : now + 1000 * seconds;
    return { ...key, expiresAt, updatedAt: Math.max(now, key.updatedAt + 1) };
  }
}

/**
 * Returns the field that warns of an incomplete result.
 * @throws HS-2666 if a request has found nothing, although its subject may have values whose key is missing.
 */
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

/**
 * Validates a selector. The fields of a write are allowed too, because a write names its subject and
 * purpose too, and so can serve as a selector.
 */
function checkSelector(selector: SubjectSelector): void {
  const fields = ['subject', 'purpose', 'tenant', 'withoutShared', 'name', 'value', 'retainSeconds', 'after'];
  checkPersonalFields(selector, fields, 'The selector');
  checkPersonalInput(selector);
}

function select(keys: readonly DataKey[], selector: SubjectSelector): readonly DataKey[] {
  const { purpose } = selector;
  return selectByOwner(keys, selector).filter((key) => purpose === undefined || key.purpose === purpose);
}

async function runBeforeUse(keys: readonly DataKey[], before: BeforeUse | undefined): Promise<readonly DataKey[]> {
  const purposes = new Set(keys.map(({ purpose }) => purpose));
  await before?.(
    keys.map(({ id }) => id),
    [...purposes].sort(),
    keys.map(ownerTagOf),
  );
  return keys;
}

function valueOf(key: DataKey, record: StoredRecord): PersonalValue {
  return { purpose: key.purpose, ...decrypt(key, record.key, record.value), expiresAt: key.expiresAt };
}

/**
 * @file Which tenant a data key belongs to. The ID of a tenant's key is the first 10 bytes of an HMAC under the key
 * itself, followed by the first 6 bytes of the SHA-256 of the tenant's name. The ID of a shared key is random, like the
 * ID of every key that release 0.2.0 created. Encoding the owner in the ID needs no new field in a key entry or a key
 * backup.
 */
import { createHmac, hash, randomBytes } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import { SHARED_DATA } from '@hypersync/kv-model';
import type { DataKey } from './key-entry.ts';

const MARK_DIGITS = 20;
const TAG_DIGITS = 12;

/** Selects among the keys of one subject ID. */
export interface OwnerSelector {
  /**
   * A tenant's name selects its own keys, and `_shared` selects only the shared keys. By default
   * all keys are selected, unless several tenants have a subject with this ID.
   */
  readonly tenant?: string | undefined;
  /** With false, a tenant's name also selects the shared keys. */
  readonly withoutShared?: boolean | undefined;
}

const markOf = (secret: Uint8Array): string =>
  createHmac('sha256', secret).update('hypersync personal data owner').digest('hex').slice(0, MARK_DIGITS);

/** Returns what identifies an owner in the ID of a key; null for shared data. */
export function ownerTagFor(tenant = SHARED_DATA): string | null {
  return tenant === SHARED_DATA ? null : hash('sha256', tenant).slice(0, TAG_DIGITS);
}

/** Returns the tag of a key's tenant, or null for a shared key. */
export function ownerTagOf({ id, secret }: DataKey): string | null {
  return id.startsWith(markOf(secret)) ? id.slice(MARK_DIGITS) : null;
}

/**
 * Names the owner of keys that {@link selectByOwner} has selected: their tenant, `_shared` if they have none, or null
 * if there are no keys. A key holds only its tenant's tag, which stands in for a tenant that is not among `tenants`.
 */
export function nameOwner(ownerTags: readonly (string | null)[], tenants: readonly string[]): string | null {
  if (ownerTags.length === 0) return null;
  const tag = ownerTags.find((one) => one !== null);
  if (tag === undefined) return SHARED_DATA;
  return tenants.find((tenant) => ownerTagFor(tenant) === tag) ?? `sha256:${tag}`;
}

/** Creates a random key, and an ID that names its tenant. */
export function createKeyMaterial(tenant: string | undefined): Pick<DataKey, 'id' | 'secret'> {
  const secret = randomBytes(32);
  const tag = ownerTagFor(tenant);
  return { id: tag === null ? randomBytes(16).toString('hex') : markOf(secret) + tag, secret };
}

/**
 * Returns the keys that a selector means.
 * @throws HS-2661 if no tenant is named, and the keys belong to several.
 */
export function selectByOwner(keys: readonly DataKey[], { tenant, withoutShared }: OwnerSelector): readonly DataKey[] {
  const tags = keys.map(ownerTagOf);
  if (tenant !== undefined) {
    const wanted = ownerTagFor(tenant);
    return keys.filter((_, i) => tags[i] === wanted || (tags[i] === null && withoutShared === false));
  }
  if (new Set(tags.filter((tag) => tag !== null)).size <= 1) return keys;
  throw new HyperSyncError(codes.invalidPersonalDataRequest, 'Several tenants have a subject with this ID.', {
    hint: `Name one with --tenant or the field "tenant". ${SHARED_DATA} selects the data that belongs to no tenant.`,
  });
}

/**
 * Returns the key under which a value is written, among the selected keys of one purpose. A tenant never writes under a
 * shared key, which other tenants could read. Two members can each create a key at the same time, so all writers use
 * the first key in the order of IDs.
 */
export function keyForWriting(keys: readonly DataKey[], { tenant }: OwnerSelector): DataKey | undefined {
  if (tenant === undefined) return keys.find((key) => ownerTagOf(key) !== null) ?? keys[0];
  return keys.find((key) => ownerTagOf(key) === ownerTagFor(tenant));
}

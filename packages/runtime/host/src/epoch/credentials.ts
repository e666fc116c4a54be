/**
 * @file The cluster's record of the keys that its issuer has certified. A member's TLS key belongs to its signing key,
 * so the epoch that removes or replaces the member also revokes it, without the issuer's help.
 */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { EXPIRY_GRACE_MS, isClientKey, KEY_RECORD, mergeKeyRecords, type KeyRecord } from '@hypersync/base/key-records';
import { encodeEpoch, type Epoch } from './epoch.ts';
import { packKey } from './packed-keys.ts';
import type { RevokedKey } from './security-settings.ts';

/** The space that stays free for what is added to a requested record, such as each member's storage ID. */
const RESERVED_BYTES = 2048;
const RESERVED_BYTES_PER_MEMBER = 128;
/** A record with less free space counts as full. It exceeds the largest key, and what a leaving member frees. */
const FULL_MARGIN_BYTES = 1024;

/** Returns the recorded keys, marked with the revocations that follow from the rest of the epoch record. */
export function keyRecordsOf({ credentials = [], members, security }: Epoch): readonly KeyRecord[] {
  const listed = new Set(security?.revoked?.map(({ sha256 }) => sha256));
  const hasLeft = ({ role, name, signingKey }: KeyRecord): boolean =>
    role === 'member' && !members.some(({ id, publicKey }) => id === name && publicKey === signingKey);
  return credentials.map((key) => (listed.has(key.sha256) || hasLeft(key) ? { ...key, isRevoked: true } : key));
}

/** Returns every key of a client, member or CA that no listener may accept. */
export function revokedKeysOf(epoch: Epoch): readonly RevokedKey[] {
  const recorded = keyRecordsOf(epoch).filter(({ role, isRevoked }) => isRevoked && role !== 'invitation');
  const all = [...(epoch.security?.revoked ?? []), ...recorded];
  return [...new Map(all.map(({ name, sha256, expires }) => [sha256, { name, sha256, expires }])).values()];
}

/** Returns the digests of a member's valid TLS keys, as far as they are recorded. */
export function memberKeysOf(epoch: Epoch, member: string): readonly string[] {
  return keyRecordsOf(epoch)
    .filter(({ role, name, isRevoked }) => role === 'member' && name === member && !isRevoked)
    .map(({ sha256 }) => sha256);
}

/**
 * Gives the request for an epoch the keys of `current`, merged with further records.
 *
 * @throws HS-2053 if the epoch would add a member whose keys are revoked.
 * @throws HS-1008 if the revocations do not fit.
 */
export function withCredentials(next: Epoch, current: Epoch, added: readonly KeyRecord[] = []): Epoch {
  if (current.credentials === undefined && added.length === 0) return next;
  if (!added.every(KEY_RECORD)) throw new HyperSyncError(codes.invalidConfiguration, 'A key record is invalid.');

  const credentials = keyRecordsOf({ ...next, credentials: mergeKeyRecords(keyRecordsOf(current), added) });
  for (const { id, publicKey } of next.members) {
    const isNew = !current.members.some((member) => member.id === id && member.publicKey === publicKey);
    if (isNew && credentials.some(({ signingKey, isRevoked }) => isRevoked && signingKey === publicKey))
      throw new HyperSyncError(
        codes.migrationNotPossible,
        `The keys of node "${id}" are revoked. Nothing has changed.`,
        {
          hint: 'Run sudo hypersync leave on its host, and let that host join with a new invitation.',
        },
      );
  }
  return { ...next, credentials: fitInto(roomIn(next), credentials) };
}

/** Whether the record has too little room for further keys, and so may have dropped those of valid clients. */
export function isKeyRecordFull(epoch: Epoch): boolean {
  const keys = keyRecordsOf(epoch);
  return keys.length > 0 && sizeOf(keys) - sizeOf(spentKeys(keys)) > roomIn(epoch) - FULL_MARGIN_BYTES;
}

function roomIn(epoch: Epoch): number {
  const reserved = RESERVED_BYTES + RESERVED_BYTES_PER_MEMBER * epoch.members.length;
  return LIMITS.epochBytes - reserved - encodeEpoch({ ...epoch, credentials: [] }).length;
}

function sizeOf(keys: readonly KeyRecord[]): number {
  return keys.reduce((sum, key) => sum + `"${packKey(key)}",`.length, 0);
}

/**
 * Returns the keys that no longer work. The latest time of issue stands in for the present time, because all members
 * must derive the same record.
 */
function spentKeys(keys: readonly KeyRecord[]): readonly KeyRecord[] {
  const now = Math.max(...keys.map(({ issued }) => issued));
  const retired = keys.filter(({ role }) => role === 'authority').map(({ sha256 }) => sha256.slice(0, 16));
  return keys.filter(({ role, authority, expires, isRevoked }) =>
    role === 'member' ? isRevoked === true && retired.includes(authority) : expires + EXPIRY_GRACE_MS < now,
  );
}

/**
 * Drops key records until the rest fits into `room` bytes. The records of keys that no longer work go first. Those of
 * valid clients follow, because the issuer still knows these keys. The revocation of a key that would otherwise work is
 * never dropped.
 */
function fitInto(room: number, keys: readonly KeyRecord[]): readonly KeyRecord[] {
  const byAge = keys.toSorted((a, b) => a.expires - b.expires);
  const dispensable = [...spentKeys(byAge), ...byAge.filter((key) => isClientKey(key) && !key.isRevoked)];

  const kept = new Set(keys);
  let size = sizeOf(keys);
  for (const key of dispensable) if (size > room && kept.delete(key)) size -= sizeOf([key]);
  if (size <= room) return [...kept];
  throw new HyperSyncError(codes.limitExceeded, 'The revoked keys and the settings do not fit into an epoch record.', {
    hint: 'Shorten the access policy, or replace the CA with sudo hypersync issuer start --new-ca.',
  });
}

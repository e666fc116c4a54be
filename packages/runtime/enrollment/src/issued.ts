/** @file The issuer's copy of the cluster's key records. It also holds those that have yet to reach the cluster. */
import { hash, type KeyObject, type X509Certificate } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { EXPIRY_GRACE_MS, isClientKey, KEY_RECORD, mergeKeyRecord, type KeyRecord } from '@hypersync/base/key-records';
import { isObject } from '@hypersync/base/shape';
import { readRecord, writeRecord, type RecordFolder } from './files.ts';

/** Release 0.4.0 does not store these fields. */
const UNKNOWN = { authority: '', issued: 0 };

type Stored = Omit<KeyRecord, keyof typeof UNKNOWN>;

const isStored = (value: unknown): value is Stored => isObject(value) && KEY_RECORD({ ...UNKNOWN, ...value });
const complete = (stored: Stored): KeyRecord => ({ ...UNKNOWN, ...stored });

export const digestOf = (key: KeyObject): string => hash('sha256', key.export({ type: 'spki', format: 'der' }));

/** Returns the ID by which key records name a CA. */
export const authorityId = ({ publicKey }: X509Certificate): string => digestOf(publicKey).slice(0, 16);

/** Lists the keys of clients and members. */
export function listIssued(folder: RecordFolder): readonly KeyRecord[] {
  const keys = folder.readAll('issued', isStored).map(complete);
  return keys.sort((a, b) => a.name.localeCompare(b.name) || a.expires - b.expires);
}

/** Lists the retired CAs, the revoked invitations and the issuers that have taken over. */
export function listOtherRecords(folder: RecordFolder): readonly KeyRecord[] {
  return folder.readAll('other', KEY_RECORD);
}

/** Merges a record into the copy. Release 0.4.0 reads the files `issued-*`, and refuses other roles in them. */
export function recordKey(folder: RecordFolder, key: KeyRecord): void {
  const path = folder.file(`${isClientKey(key) || key.role === 'member' ? 'issued' : 'other'}-${key.sha256}.json`);
  const stored = readRecord(path, isStored);
  const known = stored === null ? undefined : complete(stored);
  const merged = mergeKeyRecord(known, key);
  if (!isDeepStrictEqual(merged, known)) writeRecord(path, merged);
}

export function revokeKeys(folder: RecordFolder, isAffected: (key: KeyRecord) => boolean): void {
  for (const key of listIssued(folder).filter(isAffected)) recordKey(folder, { ...key, isRevoked: true });
}

/** Whether all TLS keys of a host are revoked. */
export function isShutOut(keys: readonly KeyRecord[], signingKey: string): boolean {
  const own = keys.filter((key) => key.signingKey === signingKey);
  return own.length > 0 && own.every(({ isRevoked }) => isRevoked);
}

/**
 * Whether a client's key works or can be renewed. A renewal may be late by the lifetime, and at most by a month.
 * @param ca The certificate's CA. If its end has cut the lifetime short, the whole month applies.
 */
export function isLive(
  { issued, expires, isRevoked, isTemporary }: KeyRecord,
  now: number,
  ca?: X509Certificate,
): boolean {
  const lifetimeMs = issued === 0 ? 0 : expires - issued;
  const graceMs = expires === ca?.validToDate.getTime() ? EXPIRY_GRACE_MS : Math.min(lifetimeMs, EXPIRY_GRACE_MS);
  return !isRevoked && now < expires + (isTemporary ? 0 : graceMs);
}

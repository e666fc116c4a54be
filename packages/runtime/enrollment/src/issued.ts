/**
 * @file The issuer's copy of the cluster's key records. The copy also holds the records that have yet to reach the
 * cluster.
 */
import { hash, type KeyObject, type X509Certificate } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { EXPIRY_GRACE_MS, isClientKey, KEY_RECORD, mergeKeyRecord, type KeyRecord } from '@hypersync/base/key-records';
import { isObject } from '@hypersync/base/shape';
import { readRecord, writeRecord, type RecordFolder } from './files.ts';

/** The defaults of the fields that release 0.4.0 does not store. */
const UNKNOWN = { authority: '', issued: 0 };

type Stored = Omit<KeyRecord, keyof typeof UNKNOWN>;

const isStored = (value: unknown): value is Stored => isObject(value) && KEY_RECORD({ ...UNKNOWN, ...value });
const complete = (stored: Stored): KeyRecord => ({ ...UNKNOWN, ...stored });

/** Returns the SHA-256 of a public key, by which key records identify it. */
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

/**
 * Merges a record into the copy. Records of other roles go into `other-*`, where the issuer
 * looks for them.
 */
export function recordKey(folder: RecordFolder, key: KeyRecord): void {
  const path = folder.file(`${isClientKey(key) || key.role === 'member' ? 'issued' : 'other'}-${key.sha256}.json`);
  const stored = readRecord(path, isStored);
  const known = stored === null ? undefined : complete(stored);
  const merged = mergeKeyRecord(known, key);
  if (!isDeepStrictEqual(merged, known)) writeRecord(path, merged);
}

/** Revokes the selected keys of clients and members in the issuer's copy. */
export function revokeKeys(folder: RecordFolder, isAffected: (key: KeyRecord) => boolean): void {
  for (const key of listIssued(folder).filter(isAffected)) recordKey(folder, { ...key, isRevoked: true });
}

/** Whether a host has TLS keys on record, and all of them are revoked. */
export function isHostRevoked(keys: readonly KeyRecord[], signingKey: string): boolean {
  const own = keys.filter((key) => key.signingKey === signingKey);
  return own.length > 0 && own.every(({ isRevoked }) => isRevoked);
}

/**
 * Whether a client's certificate is valid or can still be renewed. An expired certificate can be renewed for as long
 * again as it was valid, but for at most a month.
 * @param ca The certificate's CA. If the CA's expiry has cut the certificate's lifetime short, the whole month applies.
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

/**
 * @file What a cluster and its issuer record about each key. Records only grow, and merging them commutes, so neither
 * an old copy nor a lagging member can undo a revocation.
 */
import { count, oneOf, optional, record, type Shape } from '../shape.ts';

/** The order is part of the epoch record's format. */
export const KEY_ROLES = ['read', 'write', 'admin', 'member', 'authority', 'invitation', 'issuer'] as const;

/**
 * A TLS key of a client or member. A CA or an invitation gets a record when it is retired or revoked, and an issuer
 * when it takes over from another.
 */
export interface KeyRecord {
  /** The digest of the public key (SPKI, DER), the invitation's secret or the issuer's address, as hex. */
  readonly sha256: string;
  readonly name: string;
  readonly role: (typeof KEY_ROLES)[number];
  /** The first 16 hex digits of the hash of the CA whose certificate the holder uses; empty if it is not known. */
  readonly authority: string;
  /** When that certificate was issued, in ms since the Unix epoch; 0 if it is not known. */
  readonly issued: number;
  /** When the last certificate expires. The cluster learns of a member's renewal only with another record. */
  readonly expires: number;
  readonly isRevoked?: true | undefined;
  /** Present if the client may not renew its certificate. */
  readonly isTemporary?: true | undefined;
  /** The Ed25519 key of the member that holds this key, as hex. */
  readonly signingKey?: string | undefined;
  /** The ID of the invitation with which that member has joined. */
  readonly invitation?: string | undefined;
  /** The digest of that member's ML-DSA-87 public key, as hex. */
  readonly multisigKey?: string | undefined;
}

const matching =
  (pattern: RegExp): Shape<string> =>
  (value): value is string =>
    typeof value === 'string' && pattern.test(value);

const isDigest = matching(/^[0-9a-f]{64}$/);
const isTrue = (value: unknown): value is true => value === true;
const isTime = (value: unknown): value is number => count(value) && value <= Date.UTC(10_000);

export const KEY_RECORD = record<KeyRecord>({
  sha256: isDigest,
  name: matching(/^[\w.@-]{1,64}$/),
  role: oneOf(...KEY_ROLES),
  authority: matching(/^([0-9a-f]{16})?$/),
  issued: isTime,
  expires: isTime,
  isRevoked: optional(isTrue),
  isTemporary: optional(isTrue),
  signingKey: optional(isDigest),
  invitation: optional(matching(/^[0-9a-f]{8}$/)),
  multisigKey: optional(isDigest),
});

/** A key is remembered for at least this long after its certificate has expired. */
export const EXPIRY_GRACE_MS = 30 * 86_400_000;

export function isClientKey<Key extends Pick<KeyRecord, 'role'>>(
  key: Key,
): key is Key & { readonly role: 'read' | 'write' | 'admin' } {
  return key.role === 'read' || key.role === 'write' || key.role === 'admin';
}

/** Adds what another record says about the same key. The key's holder never changes. */
export function mergeKeyRecord(known: KeyRecord | undefined, other: KeyRecord): KeyRecord {
  const first = known ?? other;
  const isLater = other.issued > first.issued || (other.issued === first.issued && other.authority > first.authority);
  const { authority, issued } = isLater ? other : first;
  const signingKey = first.signingKey ?? other.signingKey;
  const invitation = first.invitation ?? other.invitation;
  const multisigKey = first.multisigKey ?? other.multisigKey;
  return {
    sha256: first.sha256,
    name: first.name,
    role: first.role,
    authority,
    issued,
    expires: Math.max(first.expires, other.expires),
    ...((first.isRevoked ?? other.isRevoked) && { isRevoked: true }),
    ...((first.isTemporary ?? other.isTemporary) && { isTemporary: true }),
    ...(signingKey !== undefined && { signingKey }),
    ...(invitation !== undefined && { invitation }),
    ...(multisigKey !== undefined && { multisigKey }),
  };
}

/** Returns one record for each key, sorted by digest. */
export function mergeKeyRecords(...lists: readonly (readonly KeyRecord[])[]): readonly KeyRecord[] {
  const merged = new Map<string, KeyRecord>();
  for (const key of lists.flat()) merged.set(key.sha256, mergeKeyRecord(merged.get(key.sha256), key));
  return [...merged.values()].sort((a, b) => (a.sha256 < b.sha256 ? -1 : 1));
}

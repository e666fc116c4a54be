/** @file The security settings of a cluster, and the form in which the epoch record holds them. */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { canonicalJsonBytes, codes, HyperSyncError, LIMITS, sha256Hex, type JsonValue } from '@hypersync/base';
import { EXPIRY_GRACE_MS } from '@hypersync/base/key-records';
import * as shape from '@hypersync/base/shape';

export const AUDIT_FULL_ACTIONS = ['continue', 'refuse-writes', 'refuse-all'] as const;

/** What every member's audit log must do. */
export interface AuditRequirements {
  /** Null keeps entries forever. */
  readonly retentionDays: number | null;
  readonly whenFull: (typeof AUDIT_FULL_ACTIONS)[number];
  /** Whether the log is signed. The key and the directory are each member's own. */
  readonly checkpoints: boolean;
  /** The prefixes under which reads are recorded with their client. */
  readonly reads: readonly string[];
  /** The prefixes under which writes are recorded with their client. */
  readonly writes: readonly string[];
}

/** A public key whose certificates no member accepts. */
export interface RevokedKey {
  /** The name of the key's owner, which is only displayed. */
  readonly name: string;
  /** The digest of the key (SPKI, DER), as hex. */
  readonly sha256: string;
  /** When its certificates have expired anyway, in ms since the Unix epoch. */
  readonly expires: number;
}

/** The settings on which all members must agree. */
export interface SecuritySettings {
  /** The text of the access policy; null if roles alone decide. */
  readonly policy: string | null;
  readonly audit: AuditRequirements;
  readonly personalData: boolean;
  readonly multiSignatures: boolean;
  /** The revoked keys. The field is absent if no key is revoked, because earlier releases refuse unknown settings. */
  readonly revoked?: readonly RevokedKey[];
}

/** The settings in an epoch record. A long policy is compressed, because the record must fit into a stop sign. */
export interface SecurityRecord extends Omit<SecuritySettings, 'policy'> {
  readonly policy: string | { readonly brotli: string } | null;
}

/** The settings of a cluster for which nothing is configured. */
export const DEFAULT_SECURITY: SecuritySettings = {
  policy: null,
  audit: { retentionDays: null, whenFull: 'continue', checkpoints: false, reads: [], writes: [] },
  personalData: false,
  multiSignatures: false,
};

export const SECURITY_LIMITS = {
  retentionDays: 36_500,
  prefixes: 32,
  prefixLength: 256,
  revokedKeys: 256,
  revokedNameLength: 64,
  /** The size of a {@link SecurityRecord}. The rest of the epoch record is for the members. */
  recordBytes: 48 * 1024,
} as const;

/**
 * A policy up to this size is stored uncompressed. Byzantine members must propose identical records, and compressed
 * bytes may depend on the version of the library.
 */
const PLAIN_POLICY_BYTES = 24 * 1024;

/**
 * Converts the settings to the form in an epoch record.
 *
 * @throws HS-1008 if the settings do not fit into an epoch record.
 */
export function packSecurity(settings: SecuritySettings): SecurityRecord {
  const record = { ...settings, policy: packPolicy(settings.policy) };
  const { length } = canonicalJsonBytes(record as unknown as JsonValue);
  if (length <= SECURITY_LIMITS.recordBytes) return record;
  throw new HyperSyncError(
    codes.limitExceeded,
    `The security settings take ${length} bytes after compression, and the limit is ${SECURITY_LIMITS.recordBytes}.`,
    { hint: 'Remove comments from the policy, or replace rules for single clients with rules for roles and tenants.' },
  );
}

function packPolicy(text: string | null): SecurityRecord['policy'] {
  if (text === null || Buffer.byteLength(text) <= PLAIN_POLICY_BYTES) return text;
  return { brotli: brotliCompressSync(text, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }).toString('base64') };
}

/** Converts the form in an epoch record back to the settings. */
export function unpackSecurity({ policy, ...rest }: SecurityRecord): SecuritySettings {
  if (policy === null || typeof policy === 'string') return { ...rest, policy };
  return { ...rest, policy: decompress(policy.brotli) };
}

function decompress(base64: string): string {
  return brotliDecompressSync(Buffer.from(base64, 'base64'), { maxOutputLength: LIMITS.configBytes }).toString();
}

/** Returns the SHA-256 that identifies these settings. */
export function securityDigest(settings: SecuritySettings): string {
  return sha256Hex(canonicalJsonBytes(settings as unknown as JsonValue));
}

/** Accepts an object that has no other fields. A member must refuse a security setting that it cannot enforce. */
function exactRecord<T>(fields: shape.Fields<T>): shape.Shape<T> {
  const hasFields = shape.record(fields);
  return (value): value is T =>
    shape.isObject(value) && Object.keys(value).every((name) => Object.hasOwn(fields, name)) && hasFields(value);
}

function textUpToBytes(maxBytes: number): shape.Shape<string> {
  return (value): value is string =>
    shape.anyText(value) && value.isWellFormed() && Buffer.byteLength(value) <= maxBytes;
}

function listUpTo<T>(maxLength: number, item: shape.Shape<T>): shape.Shape<readonly T[]> {
  return (value): value is readonly T[] => shape.list(item)(value) && value.length <= maxLength;
}

const MAX_BYTES_PER_CHARACTER = 4;
const isPrefixList = listUpTo(
  SECURITY_LIMITS.prefixes,
  textUpToBytes(MAX_BYTES_PER_CHARACTER * SECURITY_LIMITS.prefixLength),
);

const isAuditRequirements = exactRecord<AuditRequirements>({
  retentionDays: shape.nullable(
    (days): days is number => shape.count(days) && days >= 1 && days <= SECURITY_LIMITS.retentionDays,
  ),
  whenFull: shape.oneOf(...AUDIT_FULL_ACTIONS),
  checkpoints: shape.flag,
  reads: isPrefixList,
  writes: isPrefixList,
});

const isRevokedKey = exactRecord<RevokedKey>({
  name: textUpToBytes(SECURITY_LIMITS.revokedNameLength),
  sha256: (digest): digest is string => shape.anyText(digest) && /^[0-9a-f]{64}$/.test(digest),
  expires: (time): time is number => Number.isSafeInteger(time),
});

export const isSecuritySettings = exactRecord<SecuritySettings>({
  policy: shape.nullable(textUpToBytes(LIMITS.configBytes)),
  audit: isAuditRequirements,
  personalData: shape.flag,
  multiSignatures: shape.flag,
  revoked: shape.optional(listUpTo(SECURITY_LIMITS.revokedKeys, isRevokedKey)),
});

const hasCompressedPolicy = shape.record({ policy: shape.record({ brotli: shape.anyText }) });

/**
 * Adds revocations, and drops those of certificates that have long expired.
 * @throws HS-1008 if there are too many.
 */
export function withRevocations(
  settings: SecuritySettings,
  keys: readonly RevokedKey[],
  now: number,
): SecuritySettings {
  const { revoked: present = [], ...rest } = settings;
  const all = [...present, ...keys].filter(({ expires }) => expires + EXPIRY_GRACE_MS > now);
  const latest = new Map(all.toSorted((a, b) => a.expires - b.expires).map((key) => [key.sha256, key]));
  const revoked = [...latest.values()].toSorted((a, b) => (a.sha256 < b.sha256 ? -1 : 1));
  if (revoked.length <= SECURITY_LIMITS.revokedKeys) return revoked.length === 0 ? rest : { ...rest, revoked };
  throw new HyperSyncError(
    codes.limitExceeded,
    `A cluster can hold ${SECURITY_LIMITS.revokedKeys} revocations of certificates that have not expired.`,
    {
      hint: "List the key in every member's token file instead, or change the CA. Issue certificates for a shorter time.",
    },
  );
}

/** Checks the form of a record. Each member checks the policy itself in its preflight. */
export function isSecurityRecord(value: unknown): value is SecurityRecord {
  if (!hasCompressedPolicy(value)) return isSecuritySettings(value);
  try {
    return isSecuritySettings({ ...value, policy: decompress(value.policy.brotli) });
  } catch {
    // The policy does not decompress within the limit.
    return false;
  }
}

/**
 * Returns the settings for the header of a backup; undefined if they are the defaults.
 *
 * @param own The member's own settings, which apply unless the epoch has any.
 */
export function securityForBackup(
  decided: SecurityRecord | undefined,
  own: SecuritySettings | undefined,
): SecuritySettings | undefined {
  const settings = decided === undefined ? own : unpackSecurity(decided);
  return settings && securityDigest(settings) !== securityDigest(DEFAULT_SECURITY) ? settings : undefined;
}

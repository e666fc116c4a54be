import { createPublicKey } from 'node:crypto';
import { codes, HyperSyncError, LIMITS, parseJson, sha512Hex, type JsonValue } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { Metadata, MetadataKind, type Root, type Snapshot, type Targets, type Timestamp } from '@tufjs/models';
import { withTrustError } from './trust-error.ts';
import { verifyOnce } from './verify-once.ts';

/**
 * A kind of TUF metadata.
 *
 * @tufjs/models parses, canonicalizes and counts signatures. This module adds the checks that it lacks: duplicate keys,
 * invalid version numbers, unreachable thresholds and listings without a digest. Failures are HS-1210 (format), HS-1205
 * (signatures) or HS-1207 (expiry).
 */
export type RoleKind = 'root' | 'timestamp' | 'snapshot' | 'targets';

interface DocumentOf {
  root: Root;
  timestamp: Timestamp;
  snapshot: Snapshot;
  targets: Targets;
}

/** A file's length and digest as listed by its parent role. Both are required. */
export interface Listing {
  readonly length: number;
  readonly sha512: string;
}

const MAX_BYTES = {
  root: LIMITS.tufRootBytes,
  timestamp: LIMITS.tufTimestampBytes,
  snapshot: LIMITS.tufSnapshotBytes,
  targets: LIMITS.tufTargetsBytes,
} as const;

/** The digest of the file that each document was parsed from. Parsed documents are never modified. */
const sourceDigests = new WeakMap<object, string>();

/** Records the file that a document was parsed from, so that its signatures are verified only once. */
export function withSource<T extends object>(document: T, bytes: Uint8Array): T {
  sourceDigests.set(document, sha512Hex(bytes));
  return document;
}

/** Returns the size limit of a kind of metadata. */
export function maxBytesOf(kind: RoleKind): number {
  return MAX_BYTES[kind];
}

/**
 * Parses TUF metadata and checks its format, but not its signatures.
 * @param what The file name to use in error messages.
 */
export function parseRole<K extends RoleKind>(kind: K, bytes: Uint8Array, what: string): Metadata<DocumentOf[K]> {
  return withTrustError(codes.malformedMetadata, what, () => {
    const value = parseJson(bytes, { maxBytes: MAX_BYTES[kind], maxDepth: LIMITS.manifestDepth, source: what });
    checkShape(kind, value, what);
    const metadata = metadataFrom(kind, value);
    checkCommon(metadata, what);
    if (kind === 'root') checkRoot(metadata.signed as unknown as Root, what);
    if (kind === 'timestamp')
      listingOf((metadata.signed as unknown as Timestamp).snapshotMeta, `${what}: snapshot.json`);
    if (kind === 'snapshot') checkSnapshot(metadata.signed as unknown as Snapshot, what);
    if (kind === 'targets') checkTargets(metadata.signed as unknown as Targets, what);
    return withSource(metadata, bytes);
  });
}

function metadataFrom<K extends RoleKind>(kind: K, value: JsonValue): Metadata<DocumentOf[K]> {
  const json = value as Parameters<typeof Metadata.fromJSON>[1];
  const parsers = {
    root: () => Metadata.fromJSON(MetadataKind.Root, json),
    timestamp: () => Metadata.fromJSON(MetadataKind.Timestamp, json),
    snapshot: () => Metadata.fromJSON(MetadataKind.Snapshot, json),
    targets: () => Metadata.fromJSON(MetadataKind.Targets, json),
  };
  return parsers[kind]() as unknown as Metadata<DocumentOf[K]>;
}

/** Checks the raw document for fields that @tufjs/models would silently default, and for oversized maps. */
function checkShape(kind: RoleKind, value: JsonValue, what: string): void {
  const signed = isObject(value) ? value['signed'] : undefined;
  if (!isObject(value) || !isObject(signed)) throw malformed(what, 'is not a signed document');
  const needed = { root: ['keys', 'roles'], timestamp: ['meta'], snapshot: ['meta'], targets: ['targets'] }[kind];
  for (const member of needed) if (!isObject(signed[member])) throw malformed(what, `has no object "${member}"`);
  const delegations = signed['delegations'];
  const delegated = isObject(delegations) ? delegations['roles'] : undefined;
  if (sizeOf(delegated) > LIMITS.tufDelegations) throw malformed(what, `delegates to ${sizeOf(delegated)} roles`);
  const delegatedKeys = isObject(delegations) ? delegations['keys'] : undefined;
  const maps = [
    value['signatures'],
    delegatedKeys,
    ...['keys', 'roles', 'meta', 'targets'].map((name) => signed[name]),
  ];
  if (maps.some((map) => sizeOf(map) > LIMITS.tufListed))
    throw malformed(what, `has a list of more than ${LIMITS.tufListed} entries`);
}

function sizeOf(value: JsonValue | undefined): number {
  return typeof value === 'object' && value !== null ? Object.keys(value).length : 0;
}

function checkCommon(metadata: Metadata<Root | Timestamp | Snapshot | Targets>, what: string): void {
  checkCounter(metadata.signed.version, `${what}: version`);
  if (!/^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$/.test(metadata.signed.expires)) {
    throw malformed(what, 'has an "expires" value that is not of the form 2030-01-31T00:00:00Z');
  }
}

/** Checks a root's roles and thresholds (TUF 4.3; attacks T07, T09, T10). */
function checkRoot(root: Root, what: string): void {
  if (!root.consistentSnapshot) throw malformed(what, 'must set consistent_snapshot to true');
  for (const role of ['root', 'timestamp', 'snapshot', 'targets']) {
    const keys = Object.hasOwn(root.roles, role) ? root.roles[role] : undefined;
    if (keys === undefined) throw malformed(what, `has no role ${role}`);
    checkThreshold(keys, root.keys, `${what}: role ${role}`);
  }
  if (Object.keys(root.roles).length !== 4)
    throw malformed(what, 'defines a role other than root, timestamp, snapshot and targets');
}

interface RoleKeys {
  readonly keyIDs: readonly string[];
  readonly threshold: number;
}
type Keys = Readonly<Record<string, { readonly keyVal: { readonly public?: string } }>>;

/** Checks that a threshold can be met by distinct keys. One public key under two IDs would otherwise count twice. */
function checkThreshold(role: RoleKeys, keys: Keys, what: string): void {
  if (!Number.isSafeInteger(role.threshold) || role.threshold < 1) {
    throw malformed(what, `has the threshold ${role.threshold}, which is not a positive integer`);
  }
  const publics = new Set<string>();
  for (const id of role.keyIDs) {
    const key = Object.hasOwn(keys, id) ? keys[id] : undefined;
    if (typeof key?.keyVal.public !== 'string') throw malformed(what, `refers to the undefined key ${id.slice(0, 16)}`);
    publics.add(identityOf(key.keyVal.public));
  }
  if (publics.size !== role.keyIDs.length) throw malformed(what, 'lists one key twice');
  if (role.threshold > publics.size)
    throw malformed(what, `has the threshold ${role.threshold} but only ${publics.size} keys`);
}

/** Normalizes a public key for comparison. TUF allows PEM for all key types, and also hex for Ed25519 and ECDSA. */
function identityOf(text: string): string {
  const plain = text.replaceAll(/\s/g, '').toLowerCase();
  if (!text.includes('-----BEGIN')) return plain;
  try {
    const { x = '', y } = createPublicKey(text).export({ format: 'jwk' });
    const [first, second] = [x, y ?? ''].map((part) => Buffer.from(part, 'base64url').toString('hex'));
    return x === '' ? plain : `${y === undefined ? '' : '04'}${first}${second}`;
  } catch {
    // A key that cannot be parsed verifies no signature, so it cannot count twice towards a threshold.
    return plain;
  }
}

function checkSnapshot(snapshot: Snapshot, what: string): void {
  for (const name of Object.keys(snapshot.meta)) {
    if (name !== 'targets.json' && !/^tier-[a-z0-9-]{1,32}\.json$/.test(name)) {
      throw malformed(what, `lists the unsupported role ${JSON.stringify(name.slice(0, 40))}`);
    }
    const meta = snapshot.meta[name];
    if (meta !== undefined) listingOf(meta, `${what}: ${name}`);
  }
}

/**
 * Checks target names and delegations. Each delegation must be a terminating tier role that is limited to its own
 * directory (attacks T20 to T23).
 */
function checkTargets(targets: Targets, what: string): void {
  for (const path of Object.keys(targets.targets)) {
    if (!/^([a-z0-9-]{1,32}\/)?[a-z0-9_-]{1,64}\.json$/.test(path)) {
      throw malformed(what, `lists the invalid target name ${JSON.stringify(path.slice(0, 60))}`);
    }
  }
  if (targets.delegations === undefined) return;
  const { roles, succinctRoles, keys } = targets.delegations;
  if (succinctRoles !== undefined || roles === undefined)
    throw malformed(what, 'uses unsupported hash bin delegations');
  for (const role of Object.values(roles)) {
    const slug = /^tier-([a-z0-9-]{1,32})$/.exec(role.name)?.[1];
    if (slug === undefined) throw malformed(what, `delegates to ${JSON.stringify(role.name.slice(0, 40))}`);
    if (!role.terminating) throw malformed(what, `has a non-terminating delegation to ${role.name}`);
    if (role.paths?.length !== 1 || role.paths[0] !== `${slug}/*`) {
      throw malformed(what, `has a delegation to ${role.name} whose paths are not exactly ${slug}/*`);
    }
    checkThreshold(role, keys, `${what}: role ${role.name}`);
  }
}

/**
 * Returns a listed file's length and SHA-512 digest. TUF makes them optional, but HyperSync requires them (attack T27).
 */
export function listingOf(
  meta: { version?: number; length?: number; hashes?: Record<string, string> },
  what: string,
): Listing {
  if (meta.version !== undefined) checkCounter(meta.version, `${what}: version`);
  const hashes = meta.hashes ?? {};
  const sha512 = Object.hasOwn(hashes, 'sha512') ? hashes['sha512'] : undefined;
  if (sha512 === undefined || !/^[0-9a-f]{128}$/.test(sha512) || Object.keys(hashes).length !== 1) {
    throw malformed(what, 'is not listed with exactly a SHA-512 digest');
  }
  if (meta.length === undefined || !Number.isSafeInteger(meta.length) || meta.length < 1) {
    throw malformed(what, 'is listed without a length');
  }
  return { length: meta.length, sha512 };
}

/** Whether a file has the listed length and digest. */
export function isListed(bytes: Uint8Array, listing: Listing): boolean {
  return bytes.length === listing.length && sha512Hex(bytes) === listing.sha512;
}

/** Requires a threshold of signatures from the delegator's keys for `role` (TUF 5.3.4, 5.4.2, 5.5.3, 5.6.3). */
export function checkSignatures(
  delegator: Metadata<Root> | Metadata<Targets>,
  role: string,
  document: Metadata<Root | Timestamp | Snapshot | Targets>,
  what: string,
): void {
  const verify = (): void =>
    withTrustError(codes.signatureThresholdNotMet, what, () => delegator.verifyDelegate(role, document));
  const delegatorDigest = sourceDigests.get(delegator);
  const documentDigest = sourceDigests.get(document);
  if (delegatorDigest === undefined || documentDigest === undefined) verify();
  else verifyOnce(['tuf', delegatorDigest, role, documentDigest], verify);
}

/** Checks expiry (TUF 5.3.10, 5.4.4, 5.5.6, 5.6.5). A null `reference` skips the check, as for stored generations. */
export function checkFresh(signed: { expires: string }, reference: number | null, what: string): void {
  if (reference === null || reference < Date.parse(signed.expires)) return;
  throw new HyperSyncError(codes.metadataExpired, `${what} expired at ${signed.expires}.`, {
    details: { file: what, expires: signed.expires, reference: new Date(reference).toISOString() },
  });
}

function checkCounter(value: number, what: string): void {
  if (!Number.isSafeInteger(value) || value < 1) throw malformed(what, `${value} is not a positive integer`);
}

/** Creates HS-1210. `problem` completes a sentence whose subject is `what`. */
export function malformed(what: string, problem: string): HyperSyncError {
  return new HyperSyncError(codes.malformedMetadata, `${what} ${problem}.`);
}

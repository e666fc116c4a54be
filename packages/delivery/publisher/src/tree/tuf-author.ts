import { join } from 'node:path';
import {
  canonicalJson,
  codes,
  fromUtf8,
  HyperSyncError,
  LIMITS,
  sha256Hex,
  sha512Hex,
  toHex,
  toUtf8,
} from '@hypersync/base';
import { SUCCESSORS_FIELD, type FileDigest, type TierId } from '@hypersync/manifest';
import {
  Key,
  MetaFile,
  Metadata,
  MetadataKind,
  Root,
  Signature,
  Snapshot,
  TargetFile,
  Targets,
  Timestamp,
} from '@tufjs/models';
import { Delegations } from '@tufjs/models/dist/delegations.js';
import { DelegatedRole, Role } from '@tufjs/models/dist/role.js';
import { readBounded } from '../durable-files.ts';
import { shapeOf, type KeyRecord, type KeyRole } from '../keyring.ts';
import type { Signer } from '../signer.ts';
import { namesIn } from './tree-transaction.ts';

type Signable = Root | Targets | Snapshot | Timestamp;

/** The validity of each role's metadata, in days. It is renewed once half of that time has passed. */
export const LIFETIMES: Readonly<Record<string, number>> = {
  root: 365,
  targets: 180,
  tier: 180,
  snapshot: 60,
  timestamp: 30,
};
/** One day, in ms. */
export const DAY = 86_400_000;
const SPEC = '1.0.31';

/** The newest TUF metadata in a tree. Only `root` is set before the first publication. */
export interface TufHeads {
  readonly root: { readonly document: Metadata<Root>; readonly bytes: Uint8Array } | null;
  readonly timestamp: Timestamp | null;
  readonly snapshot: Snapshot | null;
  readonly targets: Targets | null;
  readonly tiers: ReadonlyMap<string, Targets>;
}

/**
 * Reads a tree's newest metadata without verifying it. The next release is verified before it is written.
 * @throws HS-1710 if a file is missing or malformed.
 */
export function readHeads(tree: string): TufHeads {
  const directory = join(tree, 'tuf', 'metadata');
  const versions = namesIn(directory).map((name) => Number(/^(\d+)\.root\.json$/.exec(name)?.[1] ?? 0));
  const newest = Math.max(0, ...versions);
  const read = <T>(name: string, parse: (json: Json, bytes: Uint8Array) => T): T | null => {
    const bytes = readBounded(join(directory, name), LIMITS.tufTargetsBytes);
    if (bytes === null) return null;
    try {
      return parse(JSON.parse(fromUtf8(bytes)) as Json, bytes);
    } catch (cause) {
      throw new HyperSyncError(
        codes.treeInconsistent,
        `${join(directory, name)} is malformed: ${(cause as Error).message}`,
        {
          cause,
        },
      );
    }
  };
  const must = <T>(name: string, parse: (json: Json) => T): T => {
    const document = read(name, parse);
    if (document === null) throw new HyperSyncError(codes.treeInconsistent, `${join(directory, name)} is missing.`);
    return document;
  };
  const root = read(`${newest}.root.json`, (json, bytes) => ({
    document: Metadata.fromJSON(MetadataKind.Root, json),
    bytes,
  }));
  const timestamp = read('timestamp.json', (json) => Metadata.fromJSON(MetadataKind.Timestamp, json).signed);
  if (timestamp === null) return { root, timestamp, snapshot: null, targets: null, tiers: new Map() };
  const snapshotName = `${timestamp.snapshotMeta.version}.snapshot.json`;
  const snapshot = must(snapshotName, (json) => Metadata.fromJSON(MetadataKind.Snapshot, json).signed);
  const tiers = new Map<string, Targets>();
  let targets: Targets | null = null;
  for (const [file, { version }] of Object.entries(snapshot.meta)) {
    const document = must(`${version}.${file}`, (json) => Metadata.fromJSON(MetadataKind.Targets, json).signed);
    if (file === 'targets.json') targets = document;
    else tiers.set(file.replace(/^tier-(.*)\.json$/, '$1'), document);
  }
  return { root, timestamp, snapshot, targets, tiers };
}

type Json = Parameters<typeof Metadata.fromJSON>[1];

/** Converts an Ed25519 public key to a TUF key. */
export function tufKey(spki: Uint8Array): Key {
  const body = { keytype: 'ed25519', scheme: 'ed25519', keyval: { public: toHex(spki.slice(-32)) } };
  const keyID = sha256Hex(toUtf8(canonicalJson(body)));
  return new Key({ keyID, keyType: body.keytype, scheme: body.scheme, keyVal: body.keyval });
}

function keysOf(records: readonly KeyRecord[], role: KeyRole): readonly Key[] {
  return records
    .filter((record) => record.role === role && record.state === 'active')
    .map((record) => tufKey(Buffer.from(record.spki, 'base64')));
}

/** Builds an unsigned root that lists the active keys of the four top-level roles. */
export function rootDocument(version: number, records: readonly KeyRecord[], now: number): Root {
  const root = new Root({ specVersion: SPEC, version, expires: expiry('root', now), consistentSnapshot: true });
  for (const name of ['root', 'targets', 'snapshot', 'timestamp'] as const) {
    const keys = keysOf(records, name);
    for (const key of keys) root.keys[key.keyID] = key;
    root.roles[name] = new Role({ keyIDs: keys.map((key) => key.keyID), threshold: shapeOf(name).threshold });
  }
  return root;
}

/** Builds a terminating delegation for each tier, with one key and limited to the tier's directory. */
export function delegationsTo(slugs: readonly string[], records: readonly KeyRecord[]): Delegations {
  const roles: Record<string, DelegatedRole> = {};
  const keys: Record<string, Key> = {};
  for (const slug of slugs) {
    const name = `tier-${slug}`;
    const own = keysOf(records, name as KeyRole);
    for (const key of own) keys[key.keyID] = key;
    roles[name] = new DelegatedRole({
      name,
      keyIDs: own.map((key) => key.keyID),
      threshold: 1,
      terminating: true,
      paths: [`${slug}/*`],
    });
  }
  return new Delegations({ keys, roles });
}

/** Builds an unsigned targets role or tier role that lists `files`. */
export function targetsDocument(
  version: number,
  files: ReadonlyMap<string, Uint8Array>,
  lifetime: 'targets' | 'tier',
  now: number,
  delegations?: Delegations,
): Targets {
  const targets: Record<string, TargetFile> = {};
  for (const [path, bytes] of files) {
    targets[path] = new TargetFile({ path, length: bytes.length, hashes: { sha512: sha512Hex(bytes) } });
  }
  const common = { specVersion: SPEC, version, expires: expiry(lifetime, now), targets };
  return new Targets(delegations === undefined ? common : { ...common, delegations });
}

/** The digest of each tier's release index. */
export type IndexDigests = Readonly<Partial<Record<TierId, FileDigest>>>;

/**
 * Builds a snapshot. It lists the release indexes and the index of successors in custom fields, which released
 * installers ignore.
 */
export function snapshotDocument(
  version: number,
  meta: Record<string, MetaFile>,
  now: number,
  releases: IndexDigests = {},
  successors?: FileDigest,
): Snapshot {
  const listed = Object.entries(releases).map(([tier, { size, sha512 }]) => [tier, { size, sha512 }] as const);
  const unrecognizedFields = {
    ...(listed.length > 0 && { releases: Object.fromEntries(listed) }),
    ...(successors && { [SUCCESSORS_FIELD]: { size: successors.size, sha512: successors.sha512 } }),
  };
  return new Snapshot({ specVersion: SPEC, version, expires: expiry('snapshot', now), meta, unrecognizedFields });
}

/** Returns the release indexes that a snapshot lists. */
export function indexDigestsIn(snapshot: Snapshot | null): IndexDigests {
  return (snapshot?.unrecognizedFields['releases'] ?? {}) as IndexDigests;
}

/** Returns the index of successors that a snapshot lists, if any. */
export function successorDigestIn(snapshot: Snapshot | null): FileDigest | undefined {
  return snapshot?.unrecognizedFields[SUCCESSORS_FIELD] as FileDigest | undefined;
}

/** Returns the manifest that each tier's role lists. */
export function listedManifests({ tiers }: TufHeads): Readonly<Partial<Record<TierId, FileDigest>>> {
  const listed = [...tiers].flatMap(([slug, role]) => {
    const target = role.targets[`${slug}/manifest.json`];
    return target === undefined
      ? []
      : [[slug, { size: target.length, sha512: target.hashes['sha512'] ?? '' }] as const];
  });
  return Object.fromEntries(listed);
}

/** Builds a timestamp. Its custom `issued` field lets clients detect a clock that was set back. */
export function timestampDocument(version: number, snapshotMeta: MetaFile, now: number): Timestamp {
  const expires = expiry('timestamp', now);
  return new Timestamp({
    specVersion: SPEC,
    version,
    expires,
    snapshotMeta,
    unrecognizedFields: { issued: isoSeconds(now) },
  });
}

/** The clock skew that clients allow, as in `@hypersync/entitlement`. */
const CLOCK_TOLERANCE = 5 * 60_000;

/**
 * Checks whether a timestamp was signed by a fast clock. Hosts that accept it consider their correct clocks to be
 * behind.
 */
export function isFutureDated({ unrecognizedFields }: Timestamp, now: number): boolean {
  const { issued } = unrecognizedFields;
  return typeof issued === 'string' && Date.parse(issued) > now + CLOCK_TOLERANCE;
}

/** Returns the entry by which a snapshot or timestamp lists a signed document. */
export function metaOf(version: number, bytes: Uint8Array): MetaFile {
  return new MetaFile({ version, length: bytes.length, hashes: { sha512: sha512Hex(bytes) } });
}

/** Signs a document with every signer, and returns the serialized TUF metadata. */
export async function signDocument(document: Signable, signers: readonly Signer[]): Promise<Uint8Array> {
  const metadata = new Metadata(document);
  let canonical = new Uint8Array();
  // The library signs synchronously but a Signer is asynchronous, so use it only to obtain the canonical bytes.
  metadata.sign((bytes) => {
    canonical = new Uint8Array(bytes);
    return new Signature({ keyID: '', sig: '' });
  });
  metadata.signatures = {};
  for (const signer of signers) {
    const { keyID } = tufKey(signer.publicKey);
    metadata.signatures[keyID] = new Signature({ keyID, sig: toHex(await signer.sign(canonical)) });
  }
  return toUtf8(JSON.stringify(metadata.toJSON()));
}

/** Checks whether more than half of the metadata's lifetime has passed. */
export function needsRenewal(signed: { readonly expires: string }, role: string, now: number): boolean {
  const days = LIFETIMES[role.startsWith('tier-') ? 'tier' : role] ?? 1;
  return Date.parse(signed.expires) - now < (days * DAY) / 2;
}

function expiry(lifetime: string, now: number): string {
  return isoSeconds(now + (LIFETIMES[lifetime] ?? 1) * DAY);
}

/** Formats a time as TUF requires: ISO 8601 in UTC, without fractions of a second. */
export function isoSeconds(time: number): string {
  return new Date(time).toISOString().replace(/\.\d+Z$/, 'Z');
}

/** Throws HS-1711 before the first publication. */
export function requirePublished({ timestamp }: TufHeads): void {
  if (timestamp !== null) return;
  throw new HyperSyncError(codes.packageNotFound, 'Nothing has been published from this workspace yet.', {
    hint: 'Run hyper-publish build and hyper-publish publish first.',
  });
}

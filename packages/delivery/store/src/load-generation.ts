import { bytesEqual, codes, HyperSyncError, LIMITS, sha512Hex, isHyperSyncError } from '@hypersync/base';
import { fallbackIf } from '@hypersync/base/system-error';
import {
  BUNDLE_KINDS,
  bundleExtension,
  EVIDENCE_TARGET,
  parseLockFile,
  yankOf,
  type ArtifactEntry,
  type LockedArtifact,
  type LockFile,
  type PluginEntry,
  type RevocationList,
  type TierManifest,
} from '@hypersync/manifest';
import {
  openStoredCatalog,
  storedManifest,
  verifyBundles,
  type AdditionalEvidence,
  type AdmittedEvidence,
  type ArtifactRules,
  type TrustAnchor,
  type TrustedCatalog,
  type VerifiedArtifact,
  type VerifiedTierManifest,
} from '@hypersync/trust';
import { codeOf, isAbsent, isReplaced, readError, isReadFailure } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { bundleName, generationIds, layoutOf, pluginLink, readCurrent, runtimeLink, type Layout } from './layout.ts';
import { readLicense } from './license.ts';
import { fileMetadataStore } from './metadata-files.ts';
import { newestCatalog } from './newest-catalog.ts';
import { parseChecksums, MAX_CHECKSUM_BYTES } from './checksum-manifest.ts';
import { readTree } from './tree.ts';

/** A plugin whose files have all been verified against the signed file list. */
export interface VerifiedPlugin {
  readonly entry: PluginEntry;
  readonly evidence: AdmittedEvidence;
  /** What the additional bundles have proven. Absent if the generation has no evidence policy. */
  readonly additionalEvidence?: AdditionalEvidence;
  /** The exact bytes that were hashed. */
  readonly files: ReadonlyMap<string, Uint8Array>;
}

/** A generation whose metadata and files have all been verified from the trust anchor. */
export interface VerifiedGeneration {
  readonly id: number;
  readonly lock: LockFile;
  readonly manifest: TierManifest;
  readonly plugins: ReadonlyMap<string, VerifiedPlugin>;
  readonly runtimeFiles: ReadonlyMap<string, Uint8Array>;
  /** What the runtime's additional bundles have proven. Absent if the generation has no evidence policy. */
  readonly runtimeAdditionalEvidence?: AdditionalEvidence;
  /** The newest signed license keys on this host, because the saved license may be newer than the generation. */
  readonly licenseKeys: Uint8Array;
  /** The saved license token. Null if there is none or this user cannot read it. */
  readonly license: string | null;
  /** Why this user cannot read the saved license. Absent if the license was read, or if there is none. */
  readonly licenseFailure?: HyperSyncError;
  /** The latest signed time in the stored metadata, in ms, or 0. The system clock should not be earlier than this. */
  readonly latestSignedTime: number;
  /** The revocation list as of the generation's installation. */
  readonly revocations: RevocationList;
  /** The newest verified revocation list on this host. It may quarantine packages of this generation. */
  readonly newestRevocations?: RevocationList;
}

/**
 * Loads a generation and verifies it from the trust anchor down: TUF metadata, quarantines, the manifest, the lock
 * file, signature bundles and every file. Extra files are rejected like modified ones.
 * @throws HS-15xx or HS-12xx.
 */
export async function loadGeneration(options: {
  /** An absolute path without a trailing slash. */
  root: string;
  /** Defaults to the active generation. */
  generation?: number;
  anchor: TrustAnchor;
  fs: FileSystem;
  /** The paths within a package whose bytes are returned, if not all. The other files are verified too. */
  keptFiles?: readonly string[];
}): Promise<VerifiedGeneration> {
  const { root, anchor, fs, keptFiles } = options;
  const layout = layoutOf(root);
  const id = options.generation ?? readCurrent(fs, layout);
  if (id === null)
    throw new HyperSyncError(codes.notInstalled, `There is no installation in ${root}.`, { details: { path: root } });
  if (!generationIds(fs, layout).includes(id)) {
    throw new HyperSyncError(
      options.generation === undefined ? codes.generationRecordModified : codes.generationNotFound,
      `${root} has no generation ${id}.`,
    );
  }
  const kept = readChecksummedFiles(fs, layout.generation(id));
  const lock = readLock(kept, layout, id);
  const { bundles, metadata } = splitBundlesFromMetadata(kept);
  const trust = fileMetadataStore(layout.trust, fs);
  // The anchor's floor limits what a registry may offer. A newer installer still verifies what is installed.
  const catalog = await openStoredCatalog({
    anchor: { ...anchor, floor: 0 },
    files: metadata,
    // An installed generation must load even if `trust/` cannot be read. The installer has already checked it against
    // that metadata, and whoever could alter the generation since could also delete the metadata. Loading writes
    // nothing, so the host forgets nothing, and the next refresh reports the error.
    store: { read: (name) => trust.read(name).catch(fallbackIf(isReadFailure, null)) },
  });
  const verified = await storedManifest(catalog, metadata, { tier: lock.tier, release: lock.manifest.release });
  checkLock(lock, verified, kept.get('manifest.json'), layout.generation(id));
  const { manifest } = verified;
  const installed = installedPlugins(lock, manifest, catalog.revocations, layout.generation(id));
  const rules: ArtifactRules = {
    policy: catalog.policy,
    evidence: manifest.evidence,
    revocations: catalog.revocations,
    additional: await catalog.additionalRules?.(lock.tier),
  };
  if (rules.additional === undefined && [...bundles.keys()].some(isAdditionalBundle))
    throw modifiedError(layout.generation(id), `metadata/${EVIDENCE_TARGET}`, 'is missing');

  checkLinks(fs, layout, id, { ...manifest, plugins: installed });
  const { additionalEvidence } = verifyLockedArtifact(manifest.runtime, lock.runtime, bundles, rules);
  const filesOf = (entry: ArtifactEntry): VerifiedPlugin['files'] =>
    readTree(fs, layout.tree(entry.tarball.sha512), entry, keptFiles);
  const plugins = installed.map((entry): [string, VerifiedPlugin] => {
    const proven = verifyLockedArtifact(entry, lock.plugins[entry.mechanism.id], bundles, rules);
    return [entry.mechanism.id, { entry, ...proven, files: filesOf(entry) }];
  });
  const newest = await newestSince(options, catalog);
  return {
    id,
    lock,
    manifest,
    plugins: new Map(plugins),
    runtimeFiles: filesOf(manifest.runtime),
    ...(additionalEvidence && { runtimeAdditionalEvidence: additionalEvidence }),
    licenseKeys: newest.licenseKeys,
    ...savedLicense(fs, layout),
    latestSignedTime: catalog.latestSignedTime,
    revocations: catalog.revocations,
    newestRevocations: newest.revocations,
  };
}

/** Reads the files of a generation and checks them against its checksum manifest, `seal.json`. */
function readChecksummedFiles(fs: FileSystem, folder: string): ReadonlyMap<string, Uint8Array> {
  const checksums = parseChecksums(readStoredFile(fs, folder, 'seal.json', MAX_CHECKSUM_BYTES), `${folder}/seal.json`);
  const expected = ['lock.json', 'manifest.json', 'metadata', 'plugins', 'runtime', 'seal.json'];
  const present = [
    ...listDirectory(fs, folder),
    ...listDirectory(fs, `${folder}/metadata`).map((name) => `metadata/${name}`),
  ];
  const known = new Set([...expected, ...checksums.keys()]);
  for (const name of present) if (!known.has(name)) throw modifiedError(folder, name, 'was added');
  for (const name of known) if (!present.includes(name)) throw modifiedError(folder, name, 'is missing');
  const files = new Map<string, Uint8Array>();
  for (const [name, digest] of checksums) {
    const bytes = readStoredFile(fs, folder, name, LIMITS.tufTargetsBytes);
    if (sha512Hex(bytes) !== digest) throw modifiedError(folder, name, 'was modified');
    files.set(name, bytes);
  }
  return files;
}

function listDirectory(fs: FileSystem, folder: string): readonly string[] {
  try {
    if (fs.stat(folder)?.kind === 'directory') return fs.readDirectory(folder);
  } catch (thrown) {
    throw readError(thrown, `Reading ${folder}`);
  }
  throw new HyperSyncError(codes.generationRecordModified, `${folder} is missing or is not a directory.`);
}

function readStoredFile(fs: FileSystem, folder: string, name: string, maxBytes: number): Uint8Array {
  try {
    return fs.readFile(`${folder}/${name}`, maxBytes);
  } catch (thrown) {
    if (isReplaced(thrown)) throw modifiedError(folder, name, 'was replaced');
    if (isAbsent(thrown)) throw modifiedError(folder, name, 'is missing');
    throw readError(thrown, `Reading ${folder}/${name}`);
  }
}

function readLock(kept: ReadonlyMap<string, Uint8Array>, layout: Layout, id: number): LockFile {
  const path = `${layout.generation(id)}/lock.json`;
  try {
    const lock = parseLockFile(kept.get('lock.json') ?? new Uint8Array(), path);
    if (lock.generation === id) return lock;
  } catch (cause) {
    if (!isHyperSyncError(cause)) throw cause;
    throw new HyperSyncError(codes.generationRecordModified, `${path}: ${cause.message}`, { cause });
  }
  throw new HyperSyncError(codes.generationRecordModified, `${path} belongs to another generation.`);
}

function splitBundlesFromMetadata(kept: ReadonlyMap<string, Uint8Array>): {
  bundles: ReadonlyMap<string, Uint8Array>;
  metadata: ReadonlyMap<string, Uint8Array>;
} {
  const bundles = new Map<string, Uint8Array>();
  const metadata = new Map<string, Uint8Array>();
  for (const [path, bytes] of kept) {
    if (!path.startsWith('metadata/')) continue;
    const name = path.slice('metadata/'.length);
    (name.endsWith('.sigstore.json') ? bundles : metadata).set(name, bytes);
  }
  return { bundles, metadata };
}

function isAdditionalBundle(name: string): boolean {
  return BUNDLE_KINDS.some((kind) => name.endsWith(`.${bundleExtension(kind)}`));
}

/** Checks the lock file, which is unsigned, against the signed manifest. */
function checkLock(lock: LockFile, verified: VerifiedTierManifest, kept: Uint8Array | undefined, folder: string): void {
  const { manifest, bytes } = verified;
  if (kept === undefined || !bytesEqual(kept, bytes))
    throw modifiedError(folder, 'manifest.json', 'does not match the signed manifest');
  const recorded = lock.manifest;
  const agrees =
    recorded.sha512 === verified.sha512 &&
    recorded.release === manifest.release &&
    recorded.role === verified.role &&
    recorded.roleVersion === verified.roleVersion &&
    recorded.rootVersion === verified.rootVersion;
  if (!agrees) throw modifiedError(folder, 'lock.json', 'does not match the signed manifest');
}

/**
 * Returns the manifest's plugins that the generation contains. A generation may lack only the plugins that its own
 * signed revocation list blocks or quarantines.
 */
function installedPlugins(
  lock: LockFile,
  manifest: TierManifest,
  revocations: RevocationList,
  folder: string,
): readonly PluginEntry[] {
  const installed = manifest.plugins.filter(({ mechanism, name, version }) => {
    const level = yankOf(revocations, name, version)?.level;
    return Object.hasOwn(lock.plugins, mechanism.id) || (level !== 'block' && level !== 'quarantine');
  });
  if (installed.length === Object.keys(lock.plugins).length) return installed;
  throw modifiedError(folder, 'lock.json', 'does not match the signed manifest');
}

function verifyLockedArtifact(
  entry: ArtifactEntry,
  locked: LockedArtifact | undefined,
  bundles: ReadonlyMap<string, Uint8Array>,
  rules: ArtifactRules,
): Pick<VerifiedArtifact, 'evidence' | 'additionalEvidence'> {
  const bundle = bundles.get(bundleName(entry));
  const what = `${entry.name} ${entry.version}`;
  if (bundle === undefined)
    throw new HyperSyncError(codes.generationRecordModified, `The signature bundle of ${what} is missing.`);
  const additional = Object.fromEntries(BUNDLE_KINDS.map((kind) => [kind, bundles.get(bundleName(entry, kind))]));
  const proven = verifyBundles(entry, bundle, rules, additional);
  const agrees =
    locked !== undefined &&
    locked.name === entry.name &&
    locked.version === entry.version &&
    locked.sha512 === entry.tarball.sha512 &&
    JSON.stringify(comparableEvidence(locked.evidence)) === JSON.stringify(comparableEvidence(proven.evidence));
  if (!agrees)
    throw new HyperSyncError(
      codes.generationRecordModified,
      `The lock file entry for ${what} does not match its signatures.`,
    );
  return proven;
}

function comparableEvidence({ keys, mode, provenance }: AdmittedEvidence): unknown {
  return [keys, mode, provenance?.builder ?? null, provenance?.source ?? null];
}

/** Checks that each link points to its verified tree, because the runtime is started through these links. */
function checkLinks(fs: FileSystem, layout: Layout, id: number, manifest: TierManifest): void {
  const folder = layout.generation(id);
  const expected = new Map([
    ['runtime', runtimeLink(manifest.runtime.tarball.sha512)],
    ...manifest.plugins.map((entry): [string, string] => [
      `plugins/${entry.mechanism.id}`,
      pluginLink(entry.tarball.sha512),
    ]),
  ]);
  for (const name of listDirectory(fs, `${folder}/plugins`)) {
    if (!expected.has(`plugins/${name}`))
      throw modifiedError(folder, `plugins/${name}`, 'was added', codes.installedFileModified);
  }
  for (const [name, target] of expected) {
    let actual: string | null = null;
    try {
      actual = fs.readLink(`${folder}/${name}`);
    } catch (thrown) {
      const code = codeOf(thrown);
      if (code !== 'ENOENT' && code !== 'EINVAL') throw readError(thrown, `Reading ${folder}/${name}`);
    }
    if (actual !== target)
      throw modifiedError(folder, name, 'does not point to its verified package', codes.installedFileModified);
  }
}

/** Returns the newest verified catalog on this host, or the generation's own if none is newer. */
async function newestSince(
  installation: Parameters<typeof newestCatalog>[0],
  own: TrustedCatalog,
): Promise<TrustedCatalog> {
  const newest = await newestCatalog(installation);
  return newest !== null && newest.latestSignedTime >= own.latestSignedTime ? newest : own;
}

/** Reads the saved license. Usually only its owner can, which does not make the generation invalid for other users. */
function savedLicense(fs: FileSystem, layout: Layout): Pick<VerifiedGeneration, 'license' | 'licenseFailure'> {
  try {
    return { license: readLicense(fs, layout) };
  } catch (thrown) {
    if (isHyperSyncError(thrown) && thrown.code === codes.fileUnreadable)
      return { license: null, licenseFailure: thrown };
    throw thrown;
  }
}

function modifiedError(
  folder: string,
  name: string,
  what: string,
  code: typeof codes.installedFileModified | typeof codes.generationRecordModified = codes.generationRecordModified,
): HyperSyncError {
  return new HyperSyncError(code, `${folder}/${name} ${what}.`, { details: { path: `${folder}/${name}` } });
}

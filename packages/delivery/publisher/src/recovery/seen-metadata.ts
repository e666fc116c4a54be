/** @file Reads the signed metadata that has survived outside a workspace, and verifies it from the first root. */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { codes, fixedClock, fromUtf8, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';
import {
  EVIDENCE_TARGET,
  parseSignedEvidence,
  type ReleaseIndex,
  type SignedEvidence,
  type TierManifest,
} from '@hypersync/manifest';
import { memoryMetadataStore, openTrustedCatalog, type TrustedCatalog } from '@hypersync/trust';
import { Metadata, MetadataKind, type Root, type Snapshot, type Targets, type Timestamp } from '@tufjs/models';
import { readBounded } from '../durable-files.ts';
import { anchorFrom } from '../publication/self-check.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';
import { openFolder, type MetadataFolder } from './metadata-folder.ts';
import { publishedKeys, type PublishedKeys } from './published-keys.ts';

/** Verified metadata, which may have expired. */
export interface SeenMetadata {
  readonly catalog: TrustedCatalog;
  /** The roots that the workspace lacks, oldest first. */
  readonly newRoots: readonly TreeFile[];
  readonly root: Root;
  readonly targets: Targets;
  readonly snapshot: Snapshot;
  readonly timestamp: Timestamp;
  readonly keys: PublishedKeys;
  readonly evidence: SignedEvidence | undefined;
  /** Reads a file of the source without verifying it. */
  readonly fetch: MetadataFolder['fetch'];
  /** The release indexes that the source has. A host has only its own tier's index. */
  readonly indexes: readonly ReleaseIndex[];
  /** The manifests of `stable` that the source has. */
  readonly manifests: readonly TierManifest[];
  /** The highest release number. */
  readonly release: number;
}

/** Creates HS-1746. */
export function recoveryRefused(message: string, hint?: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.recoveryRefused, message, { cause, ...(hint === undefined ? {} : { hint }) });
}

/**
 * Reads a registry tree, an unpacked offline bundle, or an installation.
 * @param name What to call the folder in messages.
 * @throws HS-1746 if it does not descend from the workspace's newest root.
 */
export async function readSeenMetadata(workspace: Workspace, folder: string, name = folder): Promise<SeenMetadata> {
  const { tree } = workspace.paths;
  const ownRoot = (version: string): Uint8Array | null =>
    readBounded(join(tree, 'tuf', 'metadata', version), LIMITS.tufRootBytes);
  try {
    const { fetch, newestRoot } = openFolder(folder, tree);
    const catalog = await openTrustedCatalog({
      anchor: anchorFrom(tree, workspace, 1, 0),
      source: { fetch },
      store: memoryMetadataStore(),
      // Expired metadata is acceptable here. With the clock at 1970, nothing has expired.
      clock: fixedClock(0),
    });
    if (catalog.rootVersion < newestRoot) {
      const hint = 'Add generations/*/metadata/ of the same installation, or use the metadata of another host.';
      throw recoveryRefused(
        `${name} shows that root ${newestRoot} exists, but lacks ${catalog.rootVersion + 1}.root.json.`,
        hint,
      );
    }
    const files = catalog.files();
    const newRoots: TreeFile[] = [];
    for (let version = 1; version <= catalog.rootVersion; version++) {
      const file = `${version}.root.json`;
      const [own, bytes = new Uint8Array()] = [ownRoot(file), files.get(file)];
      if (own === null) newRoots.push({ path: `tuf/metadata/${file}`, bytes });
      else if (!isDeepStrictEqual(parse(own)['signed'], parse(bytes)['signed'])) throw forked(name, file);
    }
    return { ...(await contentsOf(catalog)), catalog, newRoots, fetch };
  } catch (cause) {
    if (!isHyperSyncError(cause) || cause.code === codes.recoveryRefused) throw cause;
    throw recoveryRefused(`${name} has no valid metadata of this vendor: ${cause.message}`, undefined, cause);
  }
}

/** Creates the error for two different files with one version. */
export function forked(name: string, file: string): HyperSyncError {
  return recoveryRefused(
    `${name} and this workspace have different contents for ${file}.`,
    'Something was signed here after the restore. Restore the backup again, and recover before any other command.',
  );
}

async function contentsOf(catalog: TrustedCatalog): Promise<Omit<SeenMetadata, 'catalog' | 'newRoots' | 'fetch'>> {
  const files = catalog.files();
  const document = (name: string): Json => parse(files.get(name) ?? new Uint8Array());
  const root = Metadata.fromJSON(MetadataKind.Root, document(`${catalog.rootVersion}.root.json`)).signed;
  const targets = Metadata.fromJSON(MetadataKind.Targets, document('targets.json')).signed;
  const evidenceBytes = await ifPresent(async () => catalog.target?.(EVIDENCE_TARGET, LIMITS.manifestBytes));
  const evidence = evidenceBytes === undefined ? undefined : parseSignedEvidence(evidenceBytes, EVIDENCE_TARGET);
  const manifests: TierManifest[] = [];
  const indexes: ReleaseIndex[] = [];
  for (const tier of catalog.tiers) {
    const releases = await ifPresent(async () => catalog.releases?.(tier));
    if (releases !== undefined) indexes.push(releases.index);
    const stable = await ifPresent(() => catalog.tierManifest(tier));
    if (stable !== undefined) manifests.push(stable.manifest);
  }
  const release = Math.max(0, ...indexes.map(({ latest }) => latest), ...manifests.map((one) => one.release));
  const { licenseKeys } = catalog;
  return {
    root,
    targets,
    snapshot: Metadata.fromJSON(MetadataKind.Snapshot, document('snapshot.json')).signed,
    timestamp: Metadata.fromJSON(MetadataKind.Timestamp, document('timestamp.json')).signed,
    keys: publishedKeys({ root, targets, policy: files.get('policy.json'), licenseKeys, evidence }),
    evidence,
    indexes,
    manifests,
    release,
  };
}

/**
 * Loads a signed file, or returns undefined if the folder lacks it. A host keeps only one version under each local
 * name, so a mismatch also means that the wanted version is absent.
 */
async function ifPresent<T>(load: () => Promise<T | null | undefined>): Promise<T | undefined> {
  const absent: readonly string[] = [codes.metadataMissing, codes.metadataMismatch, codes.metadataTooLarge];
  try {
    return (await load()) ?? undefined;
  } catch (thrown) {
    if (isHyperSyncError(thrown) && absent.includes(thrown.code)) return undefined;
    throw thrown;
  }
}

type Json = Parameters<typeof Metadata.fromJSON>[1];
const parse = (bytes: Uint8Array): Json => JSON.parse(fromUtf8(bytes)) as Json;

import { join, resolve } from 'node:path';
import { codes, HyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import { demandedBundles, yankOf, type ArtifactEntry, type TierId } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import {
  checkOfflineSize,
  MAX_PERMIT_DAYS,
  memoryMetadataStore,
  OFFLINE_PERMIT,
  offlineFiles,
  openTrustedCatalog,
  signablePermit,
  verifyArtifact,
  type AdditionalRules,
  type OfflineContents,
  type OfflinePermit,
  type TrustedCatalog,
  type VerifiedTierManifest,
} from '@hypersync/trust';
import { additionalBundlesOf, bundlesIn } from './additional-evidence/bundle-files.ts';
import { packTarball } from './build/tarball.ts';
import { readBounded, writeDurably } from './durable-files.ts';
import { openKeyring } from './keyring.ts';
import { packagePath } from './tree/npm-metadata.ts';
import { requirePublished } from './publication/publish.ts';
import { anchorFrom } from './publication/self-check.ts';
import { lockTree } from './tree/tree-lock.ts';
import { isInterrupted } from './tree/tree-transaction.ts';
import { DAY, isoSeconds, readHeads, signDocument } from './tree/tuf-author.ts';
import type { Workspace } from './workspace.ts';

const RENEW_FIRST = 'Run hyper-publish publish --renew, then make the bundle again.';

export interface BundleRequest {
  readonly tier: TierId;
  /** The validity period, in days. */
  readonly days: number;
  /** The output file. Defaults to `hypersync-<tier>-<release>.tgz` in the current directory. */
  readonly out?: string | undefined;
}

/** An offline bundle that was written. */
export interface SignedBundle {
  readonly tier: TierId;
  readonly release: number;
  readonly file: string;
  readonly bytes: number;
  readonly sha512: string;
  /** The number of packages: the plugins and the runtime. */
  readonly artifacts: number;
  readonly expires: string;
}

/**
 * Writes an offline bundle of a tier's published release, with a permit that keeps it installable for `request.days`.
 * It needs the targets keys, and does not change the tree.
 * @throws HS-1002 for an invalid period, HS-1711 before the first publication, or HS-12xx if an installer would reject
 * the release.
 */
export async function makeOfflineBundle(
  workspace: Workspace,
  passphrase: Secret,
  { tier, days, out }: BundleRequest,
): Promise<SignedBundle> {
  if (!Number.isInteger(days) || days < 1 || days > MAX_PERMIT_DAYS)
    throw new HyperSyncError(codes.invalidUsage, `--days must be from 1 to ${MAX_PERMIT_DAYS}, but it is ${days}.`);
  const { catalog, manifest, metadata, artifacts } = await readRelease(workspace, tier);
  const now = workspace.clock.now();
  const permit: OfflinePermit = {
    _type: 'offline-permit',
    tier,
    manifestSha512: manifest.sha512,
    timestampSha512: sha512Hex(catalog.files().get('timestamp.json')!),
    rootVersion: catalog.rootVersion,
    issued: isoSeconds(now),
    expires: isoSeconds(now + days * DAY),
  };
  const signed = await signDocument(signablePermit(permit), openKeyring(workspace, passphrase).signersOf('targets'));
  const { release } = manifest.manifest;
  const contents = { tier, release, artifacts, metadata: new Map([...metadata, [OFFLINE_PERMIT, signed]]) };
  const { bytes } = await packTarball(offlineFiles(contents));
  checkOfflineSize(bytes);
  const file = resolve(out ?? `hypersync-${tier}-${release}.tgz`);
  writeDurably(file, bytes);
  const expires = new Date(permit.expires).toISOString();
  return { tier, release, file, bytes: bytes.length, sha512: sha512Hex(bytes), artifacts: artifacts.length, expires };
}

interface VerifiedRelease extends Pick<OfflineContents, 'metadata' | 'artifacts'> {
  readonly catalog: TrustedCatalog;
  readonly manifest: VerifiedTierManifest;
}

/** Reads a tier from the tree and verifies it as a new host would, recording the metadata that such a host needs. */
async function readRelease(workspace: Workspace, tier: TierId): Promise<VerifiedRelease> {
  const { tree } = workspace.paths;
  const unlock = await lockTree(tree);
  try {
    if (isInterrupted(tree))
      throw new HyperSyncError(codes.treeInconsistent, `A publication to ${tree} was interrupted.`, {
        hint: RENEW_FIRST,
      });
    requirePublished(readHeads(tree));
    const anchor = anchorFrom(tree, workspace, 1, 0);
    const metadata = new Map<string, Uint8Array>();
    const fetch = async (path: string, maxBytes: number): Promise<Uint8Array | null> => {
      const bytes = readBounded(join(tree, 'tuf', path), maxBytes);
      if (bytes !== null) metadata.set(path, bytes);
      return bytes;
    };
    // The anchor is not fetched, but a generation stores every root.
    await fetch('metadata/1.root.json', LIMITS.tufRootBytes);
    const { clock } = workspace;
    const catalog = await openTrustedCatalog({ anchor, source: { fetch }, store: memoryMetadataStore(), clock });
    const manifest = await catalog.tierManifest(tier);
    const additional = await catalog.additionalRules?.(tier);
    return { catalog, manifest, metadata, artifacts: readArtifacts(workspace, catalog, manifest, additional) };
  } catch (cause) {
    if (!(cause instanceof HyperSyncError) || cause.code !== codes.metadataExpired) throw cause;
    throw new HyperSyncError(cause.code, cause.message, { hint: RENEW_FIRST, details: cause.details, cause });
  } finally {
    unlock();
  }
}

/** Reads and verifies a tier's packages. Quarantined plugins are left out, as they are by the registry. */
function readArtifacts(
  workspace: Workspace,
  { policy, revocations }: TrustedCatalog,
  { manifest }: VerifiedTierManifest,
  additional: AdditionalRules | undefined,
): OfflineContents['artifacts'] {
  const plugins = manifest.plugins.filter(({ name, version }) => {
    if (yankOf(revocations, name, version)?.level !== 'quarantine') return true;
    workspace.onProgress({ step: 'note', detail: `leaving out ${name}@${version}, which is quarantined` });
    return false;
  });
  const read = ({ name, version }: ArtifactEntry, extension: 'tgz' | 'sigstore.json'): Uint8Array => {
    const path = join(workspace.paths.tree, packagePath(name, version, extension));
    const bytes = readBounded(path, LIMITS.tarballBytes);
    if (bytes === null) throw new HyperSyncError(codes.treeInconsistent, `${path} is missing.`);
    return bytes;
  };
  const rules = { policy, revocations, evidence: manifest.evidence, additional };
  const kinds = additional === undefined ? [] : demandedBundles(additional.demand);
  return [manifest.runtime, ...plugins].map((entry) => {
    const additionalBundles = additionalBundlesOf(bundlesIn(workspace.paths.tree), entry, kinds);
    const claim = { entry, tarball: read(entry, 'tgz'), bundle: read(entry, 'sigstore.json'), additionalBundles };
    verifyArtifact(claim, rules);
    return claim;
  });
}

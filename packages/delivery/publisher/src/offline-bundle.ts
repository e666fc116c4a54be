import { resolve } from 'node:path';
import { codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import {
  checkOfflineSize,
  MAX_PERMIT_DAYS,
  OFFLINE_PERMIT,
  offlineFiles,
  signablePermit,
  type OfflinePermit,
} from '@hypersync/trust';
import { packTarball } from './build/tarball.ts';
import { writeDurably } from './durable-files.ts';
import { openKeyring } from './keyring.ts';
import { readRelease } from './publication/read-release.ts';
import { DAY, isoSeconds, signDocument } from './tree/tuf-author.ts';
import type { Workspace } from './workspace.ts';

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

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
import { deferralOf, type PlannedBundle } from './ceremony/deferral.ts';
import { writeDurably } from './durable-files.ts';
import { openKeyring } from './keyring.ts';
import { readRelease, type WantedRelease } from './publication/read-release.ts';
import { DAY, isoSeconds, signDocument } from './tree/tuf-author.ts';
import type { Workspace } from './workspace.ts';

/** The tier, release and validity of an offline bundle. */
export interface BundleRequest extends WantedRelease {
  readonly tier: TierId;
  /** The validity period, in days. */
  readonly days: number;
  /** The output file. Defaults to `hypersync-<tier>-<release>.tgz` in the current directory. */
  readonly out?: string | undefined;
}

/** An offline bundle that was written. */
export interface SignedBundle extends PlannedBundle {
  /** The required steps that precede the release, if there are any. */
  readonly steps?: readonly number[];
  readonly bytes: number;
  readonly sha512: string;
}

/**
 * Writes an offline bundle of one release of a tier, with a permit that keeps it installable for `request.days`.
 * It needs the targets keys or a ceremony, and does not change the tree.
 * @throws HS-1002 for an invalid period, HS-1711 before the first publication, or HS-12xx if an installer would reject
 * the release.
 */
export async function makeOfflineBundle(
  workspace: Workspace,
  passphrase: Secret | null,
  { tier, days, out, ...wanted }: BundleRequest,
): Promise<SignedBundle> {
  if (!Number.isInteger(days) || days < 1 || days > MAX_PERMIT_DAYS)
    throw new HyperSyncError(
      codes.invalidUsage,
      `--valid-for must be from 1d to ${MAX_PERMIT_DAYS}d, but it is ${days}d.`,
    );
  const { catalog, manifest, metadata, steps, ...carried } = await readRelease(workspace, tier, wanted);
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
  const contents = { ...carried, tier, release, metadata: new Map([...metadata, [OFFLINE_PERMIT, signed]]) };
  const file = resolve(out ?? `hypersync-${tier}-${release}.tgz`);
  const expires = new Date(permit.expires).toISOString();
  const planned = {
    tier,
    release,
    file,
    artifacts: carried.artifacts.length,
    expires,
    ...(steps.length > 0 && { steps }),
  };
  const files = offlineFiles(contents);
  const deferral = deferralOf(workspace);
  if (deferral === undefined) return writeBundle(planned, files);
  const { bytes, sha512 } = await packBundle(files);
  deferral.stageBundle?.(planned, files);
  return { ...planned, bytes: bytes.length, sha512 };
}

/** Packs the files of a bundle and writes them to its output file. */
export async function writeBundle(
  planned: PlannedBundle,
  files: ReadonlyMap<string, Uint8Array>,
): Promise<SignedBundle> {
  const { bytes, sha512 } = await packBundle(files);
  writeDurably(planned.file, bytes);
  return { ...planned, bytes: bytes.length, sha512 };
}

async function packBundle(files: ReadonlyMap<string, Uint8Array>): Promise<{ bytes: Uint8Array; sha512: string }> {
  const { bytes } = await packTarball(files);
  checkOfflineSize(bytes);
  return { bytes, sha512: sha512Hex(bytes) };
}

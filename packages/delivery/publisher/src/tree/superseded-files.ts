/** @file Finds the files that no host needs any more, so that they do not pile up in the tree. */
import { join } from 'node:path';
import { fromUtf8, isHyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import {
  downloadParts,
  downloadPath,
  indexesIn,
  INSTALL_SCRIPT_TARGET,
  isSuccessorPath,
  parseInstallScript,
  RELEASE_PATHS,
  TIERS,
  type InstallerDownload,
} from '@hypersync/manifest';
import { ceremoniesFolder } from '../ceremony/reservations.ts';
import { readBounded } from '../durable-files.ts';
import type { Workspace } from '../workspace.ts';
import type { CatalogState } from './catalog-state.ts';
import { namesIn, type TreeFile } from './tree-transaction.ts';

/**
 * The snapshots that stay, for hosts and caches that have read an earlier timestamp. The others go once there are twice
 * as many, so that most commits delete nothing.
 */
const KEPT_SNAPSHOTS = 10;

const NUMBERED = /^tuf\/metadata\/(\d+)\.(snapshot|targets|tier-[a-z-]+)\.json$/;
const DOWNLOAD = /\.hyper-install-[a-z0-9-]+$/;

/** Whether a path is that of a single-file installer as a whole. */
export function isWholeDownload(path: string): boolean {
  return DOWNLOAD.test(path);
}

/** Lists the single-file installers that `install.sh` chooses from. */
export function listedDownloads({ targets }: CatalogState): readonly InstallerDownload[] {
  const script = targets?.[INSTALL_SCRIPT_TARGET];
  return script === undefined ? [] : parseInstallScript(toUtf8(script)).downloads;
}

/** Lists the files of the single-file installers that the registry no longer serves after a change. */
export function supersededInstallers(tree: string, state: CatalogState, written: readonly TreeFile[]): string[] {
  const kept = listedDownloads(state).flatMap((download) => {
    const [whole, parts] = [downloadPath(download), downloadParts(download.platform)];
    // The registry prefers the parts, so they must go when a whole file replaces them.
    return written.some(({ path }) => path === whole) ? [whole] : [whole, ...parts];
  });
  const present = [...pathsIn(tree, 'installers'), ...pathsIn(tree, 'tuf/targets').filter(isWholeDownload)];
  return present.filter((path) => !kept.includes(path));
}

/**
 * Lists the earlier versions of the TUF roles, and the targets and release indexes that only they list. Every root,
 * manifest and release note stays. While a ceremony is open, all files stay, because its change may list any of them.
 */
export function supersededMetadata(
  { directory, paths: { tree } }: Workspace,
  written: readonly TreeFile[],
): readonly string[] {
  const numbered = pathsIn(tree, 'tuf/metadata').filter((path) => NUMBERED.test(path));
  const snapshots = [...new Set([...numbered, ...written.map(({ path }) => path)])]
    .filter((path) => NUMBERED.exec(path)?.[2] === 'snapshot')
    .sort((a, b) => Number(NUMBERED.exec(b)?.[1]) - Number(NUMBERED.exec(a)?.[1]));
  if (snapshots.length <= 2 * KEPT_SNAPSHOTS || namesIn(ceremoniesFolder(directory)).length > 0) return [];
  let kept: ReadonlySet<string>;
  try {
    kept = listedBy(tree, written, snapshots.slice(0, KEPT_SNAPSHOTS));
  } catch (thrown) {
    // A damaged file must not block a publication. It leaves the kept snapshots after a few more.
    if (isHyperSyncError(thrown) || thrown instanceof SyntaxError) return [];
    throw thrown;
  }
  const targets = pathsIn(tree, 'tuf/targets').filter((path) => path.endsWith('.json') && !isSuccessorPath(path));
  const indexes = TIERS.flatMap((tier) => pathsIn(tree, `tuf/targets/${tier}`)).filter((path) =>
    /\.releases(-\d+)?\.json$/.test(path),
  );
  return [...numbered, ...targets, ...indexes].filter((path) => !kept.has(path));
}

/** The fields by which a snapshot, the targets role and a release index list other files. */
interface Listing {
  readonly pages?: readonly { readonly page: number; readonly sha512: string }[];
  readonly meta?: Readonly<Record<string, { readonly version: number }>>;
  readonly targets?: Readonly<Record<string, { readonly hashes: { readonly sha512: string } }>>;
}

function listedBy(tree: string, artifacts: readonly TreeFile[], snapshots: readonly string[]): ReadonlySet<string> {
  const read = (path: string): Uint8Array =>
    artifacts.find((file) => file.path === path)?.bytes ??
    readBounded(join(tree, path), LIMITS.tufTargetsBytes) ??
    new Uint8Array();
  const listing = (path: string): Listing => (JSON.parse(fromUtf8(read(path))) as { signed?: Listing }).signed ?? {};
  const kept = new Set(snapshots);
  for (const snapshot of snapshots) {
    for (const [role, { version }] of Object.entries(listing(snapshot).meta ?? {})) {
      const path = `tuf/metadata/${version}.${role}`;
      const targets = role === 'targets.json' ? Object.entries(listing(path).targets ?? {}) : [];
      for (const file of [path, ...targets.map(([name, { hashes }]) => `tuf/targets/${hashes.sha512}.${name}`)])
        kept.add(file);
    }
    for (const [tier, sha512] of indexesIn(read(snapshot))) {
      const index = `tuf/${RELEASE_PATHS.index(tier, sha512)}`;
      kept.add(index);
      for (const { page, sha512: digest } of listing(index).pages ?? [])
        kept.add(`tuf/${RELEASE_PATHS.page(tier, digest, page)}`);
    }
  }
  return kept;
}

function pathsIn(tree: string, folder: string): readonly string[] {
  return namesIn(join(tree, folder)).map((name) => `${folder}/${name}`);
}

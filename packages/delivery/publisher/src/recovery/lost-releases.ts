/** @file Finds the releases, channels and versions that hosts have seen and a restored tree lacks. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { isHyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import {
  parseReleasePage,
  parseTierManifest,
  RELEASE_PATHS,
  type ReleaseEntry,
  type ReleaseIndex,
  type TierManifest,
} from '@hypersync/manifest';
import { readState, type CatalogState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';
import type { LostVersions } from './continuity.ts';
import { readSeenMetadata, type SeenMetadata } from './seen-metadata.ts';

/** What hosts have seen and the restored tree lacks. */
export interface Losses {
  readonly versions: LostVersions;
  /** Oldest first. */
  readonly releases: readonly { readonly number: number; readonly name: string | null }[];
  /** The channels that the tree lacks or that had a lost release, with the newest release that each one offered. */
  readonly channels: readonly { readonly name: string; readonly release: number }[];
}

export const NO_LOSSES: Losses = { versions: {}, releases: [], channels: [] };

/**
 * Compares the restored state with the metadata that has survived in `folders`.
 * @param seen The verified metadata of `folders`.
 */
export async function findLosses(
  workspace: Workspace,
  folders: readonly string[],
  seen: readonly SeenMetadata[],
): Promise<Losses> {
  const state = readState(workspace.paths.tree, workspace.vendor);
  const sources = [...seen, ...(await readGenerations(workspace, folders))];
  const manifests = sources.flatMap((one) => one.manifests);
  const names = new Map<number, string | null>(manifests.map(({ release }) => [release, null]));
  const channels = new Map<string, number>();
  for (const source of sources.toSorted((a, b) => a.snapshot.version - b.snapshot.version)) {
    for (const index of source.indexes) {
      for (const entry of await entriesIn(source, index)) {
        names.set(entry.number, entry.name);
        if (!hasRelease(state, entry.number)) manifests.push(...(await manifestOf(source, index, entry)));
      }
      for (const [name, { release, rollout }] of Object.entries(index.channels))
        channels.set(name, rollout?.release ?? release);
    }
  }
  const versions = manifests
    .flatMap(({ runtime, plugins }) => [runtime, ...plugins])
    .filter(({ name, version }) => state.packages[name]?.[version] === undefined);
  const hasChannel = (name: string): boolean => name === 'stable' || Object.hasOwn(state.channels ?? {}, name);
  return {
    versions: Object.fromEntries(versions.map(({ name, version, tarball }) => [`${name}@${version}`, tarball.sha512])),
    releases: [...names]
      .filter(([number]) => !hasRelease(state, number))
      .map(([number, name]) => ({ number, name }))
      .sort((a, b) => a.number - b.number),
    channels: [...channels]
      .filter(([name, release]) => !hasChannel(name) || !hasRelease(state, release))
      .map(([name, release]) => ({ name, release }))
      .sort((a, b) => a.name.localeCompare(b.name, 'en')),
  };
}

function hasRelease({ release, releases = [] }: CatalogState, number: number): boolean {
  // The history of a tree that release 0.1.0 or 0.2.0 began does not list its early releases.
  const firstRecorded = releases[0]?.number ?? release + 1;
  return number < firstRecorded || releases.some((record) => record.number === number);
}

/**
 * Reads the metadata of each generation in the installations. A generation keeps the metadata that it was installed
 * from, which the host's `trust/` directory may have replaced since.
 */
async function readGenerations(workspace: Workspace, folders: readonly string[]): Promise<readonly SeenMetadata[]> {
  const found: SeenMetadata[] = [];
  for (const folder of folders) {
    for (const path of globSync('generations/*/metadata', { cwd: folder })) {
      try {
        found.push(await readSeenMetadata(workspace, join(folder, path)));
      } catch (thrown) {
        if (!isHyperSyncError(thrown)) throw thrown;
        workspace.onProgress({ step: 'note', detail: `a generation is left out: ${thrown.message}` });
      }
    }
  }
  return found;
}

/** Lists the releases of an index as far as the source has its pages. A host has only the pages that it has needed. */
async function entriesIn(source: SeenMetadata, index: ReleaseIndex): Promise<readonly ReleaseEntry[]> {
  const entries = [...index.current];
  for (const { page, sha512 } of index.pages) {
    const path = RELEASE_PATHS.page(index.tier, sha512, page);
    const bytes = await readListed(source, path, sha512);
    if (bytes !== null) entries.push(...parseReleasePage(bytes, path).releases);
  }
  return entries;
}

async function manifestOf(source: SeenMetadata, { tier }: ReleaseIndex, entry: ReleaseEntry): Promise<TierManifest[]> {
  const path = RELEASE_PATHS.manifest(tier, entry.manifest.sha512);
  const bytes = await readListed(source, path, entry.manifest.sha512);
  return bytes === null ? [] : [parseTierManifest(bytes, path)];
}

async function readListed({ fetch }: SeenMetadata, path: string, sha512: string): Promise<Uint8Array | null> {
  const bytes = await fetch(path, LIMITS.manifestBytes);
  return bytes !== null && sha512Hex(bytes) === sha512 ? bytes : null;
}

/** @file Finds the files of a TUF repository in a registry tree, an unpacked offline bundle or an installation. */
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fromUtf8, LIMITS, sha512Hex } from '@hypersync/base';
import { OFFLINE_PATHS, type MetadataSource } from '@hypersync/trust';
import { readBounded } from '../durable-files.ts';

/** A folder that is read as a TUF repository. Nothing in it has been verified. */
export interface MetadataFolder {
  readonly fetch: MetadataSource['fetch'];
  /** The highest root version of which an installation has a file or a record. It is 0 for other folders. */
  readonly newestRoot: number;
}

/**
 * Opens a folder in any of the three layouts.
 * @param tree The workspace's tree, which supplies the early roots that an installation lacks.
 */
export function openFolder(folder: string, tree: string): MetadataFolder {
  // A host's `trust/` directory lacks the root that is compiled into the installer, but each generation has it.
  const hostRoots = globSync('{.,trust,generations/*/metadata}/[1-9]*.root.json', { cwd: folder });
  const readFirst = (paths: readonly string[], maxBytes: number): Uint8Array | null =>
    paths
      .values()
      .map((path) => readBounded(path, maxBytes))
      .find((bytes) => bytes !== null) ?? null;
  const inTrustFolder = (name: string): string[] => [join(folder, 'trust', name), join(folder, name)];
  const marks = fromUtf8(readFirst(inTrustFolder('accepted.json'), LIMITS.policyBytes) ?? new Uint8Array());
  const recorded = Number(/"rootVersion":(\d{1,9})/.exec(marks)?.[1] ?? 0);
  const newestRoot = Math.max(recorded, ...hostRoots.map((path) => Number.parseInt(basename(path))));
  const fetch = async (path: string, maxBytes: number): Promise<Uint8Array | null> => {
    const local = localNameOf(path);
    const candidates = [
      join(folder, 'tuf', path),
      join(folder, 'package', OFFLINE_PATHS.metadata(path)),
      ...inTrustFolder(local),
      ...hostRoots.filter((root) => basename(root) === local).map((root) => join(folder, root)),
    ];
    if (local.endsWith('.root.json') && Number.parseInt(local) <= newestRoot) candidates.push(join(tree, 'tuf', path));
    // A host stores the manifest of a release other than stable's under another name.
    const others = local.endsWith('.manifest.json') ? inTrustFolder(local.replace('.manifest.', '.release.')) : [];
    const listed = others
      .map((other) => readBounded(other, LIMITS.manifestBytes))
      .find((bytes) => bytes !== null && path.includes(sha512Hex(bytes)));
    return listed ?? readFirst(candidates, maxBytes);
  };
  return { fetch, newestRoot };
}

/** Returns the name under which a host stores a file of the TUF repository. */
function localNameOf(path: string): string {
  if (path.startsWith('metadata/')) return path.replace(/^metadata\/(\d+\.(?!root))?/, '');
  return path
    .replace(/^targets\//, '')
    .replace(/[0-9a-f]{128}\./, '')
    .replace('/', '.');
}

import { codes, HyperSyncError, isHyperSyncError, isSha512Hex, type Sha512Hex } from '@hypersync/base';
import { bundleExtension, type BundleKind } from '@hypersync/manifest';
import { codeOf, isAbsent, readError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';

/** The paths within an installation. Dot-prefixed names are always temporary. */
export interface Layout {
  readonly root: string;
  readonly trees: string;
  readonly generations: string;
  readonly current: string;
  readonly trust: string;
  readonly journal: string;
  readonly locks: string;
  readonly license: string;
  /** The directory of the launcher scripts. */
  readonly bin: string;
  /** The directory that holds the copy of the installer. */
  readonly installer: string;
  readonly receipts: string;
  /** The directory of partial downloads. It is written only under the installation lock. */
  readonly partial: string;
  tree(sha512: Sha512Hex): string;
  generation(id: number): string;
  /** The file with a generation's self-test result. It is outside the generation, which is immutable. */
  health(id: number): string;
  /** A generation's lock file. Users of the generation take a shared lock, and `gc` takes an exclusive one. */
  use(id: number): string;
}

/** Returns the paths within the installation at `root`. */
export function layoutOf(root: string): Layout {
  const trees = `${root}/store`;
  const generations = `${root}/generations`;
  return {
    root,
    trees,
    generations,
    current: `${root}/current`,
    trust: `${root}/trust`,
    journal: `${root}/journal`,
    locks: `${root}/lock`,
    license: `${root}/license`,
    bin: `${root}/bin`,
    installer: `${root}/installer`,
    receipts: `${root}/receipts`,
    partial: `${root}/partial`,
    tree: (sha512) => `${trees}/${treeName(sha512)}`,
    generation: (id) => `${generations}/${id}`,
    health: (id) => `${generations}/${healthName(id)}`,
    use: (id) => `${root}/lock/generation-${id}`,
  };
}

/** Returns the directory name of the unpacked package with this digest. */
export function treeName(sha512: Sha512Hex): string {
  if (!isSha512Hex(sha512))
    throw new HyperSyncError(codes.inconsistentTransaction, 'The name of a package tree must be a SHA-512 digest.');
  return `sha512-${sha512}`;
}

/** Returns the digest in the name of a package tree, or null for any other name. */
export function treeDigest(name: string): Sha512Hex | null {
  const digest = name.startsWith('sha512-') ? name.slice('sha512-'.length) : null;
  return isSha512Hex(digest) ? digest : null;
}

/** Returns the number of a generation from its directory name, or null for any other name. */
export function generationId(name: string): number | null {
  return /^[1-9][0-9]{0,8}$/.test(name) ? Number(name) : null;
}

/** The prefix of a file that marks the directory named after it as half deleted. */
export const REMOVING = '.removing-';

/** Returns the name of the file with a generation's self-test result. */
export const healthName = (id: number): string => `${id}.health.json`;
/** Returns the target of the `current` link that activates a generation. */
export const currentTarget = (id: number): string => `generations/${id}`;
/** Returns the relative target of a link in a generation's `plugins/` directory. */
export const pluginLink = (sha512: Sha512Hex): string => `../../../store/${treeName(sha512)}`;
/** Returns the relative target of a generation's `runtime` link. */
export const runtimeLink = (sha512: Sha512Hex): string => `../../store/${treeName(sha512)}`;

/** Returns the file name of an artifact's signature bundle, such as `mechanism-raft-1.2.3.sigstore.json`. */
export function bundleName(entry: { readonly name: string; readonly version: string }, kind?: BundleKind): string {
  return `${entry.name.slice(entry.name.indexOf('/') + 1)}-${entry.version}.${bundleExtension(kind)}`;
}

/**
 * Returns the generation that `current` points to, or null if `current` does not exist.
 * @throws HS-1504 if it is anything other than a link to a generation, which indicates tampering.
 */
export function readCurrent(fs: FileSystem, layout: Layout): number | null {
  let target: string;
  try {
    target = fs.readLink(layout.current);
  } catch (thrown) {
    const code = codeOf(thrown);
    if (code === 'ENOENT' || code === 'ENOTDIR') return null;
    if (code === 'EINVAL') throw new HyperSyncError(codes.generationRecordModified, `${layout.current} is not a link.`);
    throw readError(thrown, `Reading ${layout.current}`);
  }
  const id = target.startsWith('generations/') ? generationId(target.slice('generations/'.length)) : null;
  if (id === null) {
    throw new HyperSyncError(
      codes.generationRecordModified,
      `${layout.current} points to ${JSON.stringify(target.slice(0, 200))}, which is not a generation.`,
    );
  }
  return id;
}

/** Like {@link readCurrent}, but returns null for a tampered `current` so that a command can replace it. */
export function currentOrNull(fs: FileSystem, layout: Layout): number | null {
  try {
    return readCurrent(fs, layout);
  } catch (thrown) {
    if (isHyperSyncError(thrown) && thrown.code === codes.generationRecordModified) return null;
    throw thrown;
  }
}

/** Lists a directory. Returns an empty list if there is no directory at that path. */
export function namesIn(fs: FileSystem, folder: string): readonly string[] {
  try {
    return fs.readDirectory(folder);
  } catch (thrown) {
    if (isAbsent(thrown)) return [];
    throw readError(thrown, `Reading the directory ${folder}`);
  }
}

/** Lists the generations in ascending order, except those that are being removed. */
export function generationIds(fs: FileSystem, layout: Layout): number[] {
  const names = namesIn(fs, layout.generations);
  return names
    .filter((name) => !names.includes(`${REMOVING}${name}`))
    .map(generationId)
    .filter((id) => id !== null)
    .sort((a, b) => a - b);
}

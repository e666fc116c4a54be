import { closeSync, constants, fstatSync, openSync, readFileSync, statSync } from 'node:fs';
import { open, readdir, stat, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { systemCodeOf } from '@hypersync/base/system-error';
import { BUNDLE_KINDS, bundleExtension, packumentPath, type BundleKind } from '@hypersync/manifest';

export function tarballPath(name: string, version: string): string {
  return `packages/${name}/-/${baseOf(name)}-${version}.tgz`;
}

/** Returns the path of a version's main signature bundle, or of its additional bundle of a kind. */
export function bundlePath(name: string, version: string, kind?: BundleKind): string {
  return `packages/${name}/-/${baseOf(name)}-${version}.${bundleExtension(kind)}`;
}

/** Lists the paths of all signature bundles that a version can have. */
export function bundlePaths(name: string, version: string): readonly string[] {
  return [undefined, ...BUNDLE_KINDS].map((kind) => bundlePath(name, version, kind));
}

/** Returns a package name without its scope. */
export function baseOf(name: string): string {
  return name.slice(name.indexOf('/') + 1);
}

/** Returns the version in the name of a package's file, or null if it is not such a name. */
export function versionIn(file: string, name: string, suffix: string): string | null {
  const prefix = `${baseOf(name)}-`;
  return file.startsWith(prefix) && file.endsWith(suffix) ? file.slice(prefix.length, -suffix.length) : null;
}

/** Opens a regular file in the tree, or returns null if it does not exist. It fails if the file is a symlink. */
export async function openFileOf(directory: string, path: string): Promise<{ file: FileHandle; size: number } | null> {
  let file: FileHandle;
  try {
    file = await open(join(directory, path), constants.O_RDONLY | constants.O_NOFOLLOW);
  } catch (cause) {
    const code = systemCodeOf(cause);
    if (code === 'ENOENT' || code === 'ENOTDIR') return null;
    throw new HyperSyncError(codes.fileUnreadable, `${join(directory, path)}: ${code ?? 'cannot be read'}.`, { cause });
  }
  const facts = await file.stat();
  if (facts.isFile()) return { file, size: facts.size };
  await file.close();
  throw new HyperSyncError(codes.fileUnreadable, `${join(directory, path)} is not a regular file.`);
}

/**
 * Reads a file in the tree, or returns null if it does not exist.
 * @throws HS-1008 if it exceeds `maxBytes`.
 */
export async function readFileOf(directory: string, path: string, maxBytes: number): Promise<Uint8Array | null> {
  const opened = await openFileOf(directory, path);
  if (opened === null) return null;
  try {
    if (opened.size > maxBytes)
      throw new HyperSyncError(
        codes.limitExceeded,
        `${join(directory, path)} has ${opened.size} bytes, more than ${maxBytes}.`,
      );
    return await opened.file.readFile();
  } finally {
    await opened.file.close();
  }
}

/** Reads a small file at once. Returns undefined unless it is a regular file of at most `maxBytes`. */
export function readSmallFile(directory: string, path: string, maxBytes: number): Uint8Array | undefined {
  let file: number;
  try {
    file = openSync(join(directory, path), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  } catch (cause) {
    if (systemCodeOf(cause) === 'ENOENT') return undefined;
    throw new HyperSyncError(codes.fileUnreadable, `${path}: ${systemCodeOf(cause)}.`, { cause });
  }
  try {
    const facts = fstatSync(file);
    return facts.isFile() && facts.size <= maxBytes ? readFileSync(file) : undefined;
  } finally {
    closeSync(file);
  }
}

/** The publisher's journal, which exists for the whole duration of a publication. */
export const JOURNAL_PATH = '.publish/journal.json';

/**
 * Returns a value that changes with every publication, or null while one is in progress. It includes directory mtimes,
 * so it also covers a new candidate version or root.
 * @throws HS-1808 if the journal cannot be checked.
 */
export async function treeFingerprint(directory: string): Promise<string | null> {
  const decisive = [
    'registry.json',
    'access.json',
    'keys/npm-keys.json',
    'tuf/metadata',
    'tuf/metadata/timestamp.json',
  ];
  const views = (await namesIn(join(directory, 'views'))).map((name) => `views/${name}`);
  const scopes = await namesIn(join(directory, 'packages'));
  const packuments = scopes.map(async (scope) =>
    (await namesIn(join(directory, 'packages', scope))).flatMap((name) => [
      packumentPath(`${scope}/${name}`),
      `packages/${scope}/${name}/-`,
    ]),
  );
  const paths = [...decisive, ...views, ...(await Promise.all(packuments)).flat()];
  const found = paths.map((path) => `${path} ${identityOf(join(directory, path))}`);
  return (await isPublishing(join(directory, JOURNAL_PATH))) ? null : found.join('\n');
}

/**
 * Returns a value that changes when `hyper-publish` starts or finishes a publication. Unlike the fingerprint, it is
 * cheap enough to read for every request, but it misses changes that other programs make.
 */
export async function publicationMarker(directory: string): Promise<string> {
  const journal = join(directory, JOURNAL_PATH);
  return [dirname(journal), journal].map(identityOf).join('\n');
}

async function isPublishing(journal: string): Promise<boolean> {
  try {
    await stat(journal);
    return true;
  } catch (cause) {
    const code = systemCodeOf(cause) ?? 'unreadable';
    if (code === 'ENOENT') return false;
    throw new HyperSyncError(codes.treeRejected, `Cannot check ${journal} for a publication in progress: ${code}.`, {
      cause,
      hint: `Give the server's user access to the directory: chmod 755 ${dirname(journal)}.`,
    });
  }
}

/**
 * Returns a text that changes when a file changes, or the error code if the file cannot be examined. The call is
 * synchronous, because the kernel has the answer cached and the thread pool would cost many times as much.
 */
function identityOf(path: string): string {
  try {
    const facts = statSync(path, { bigint: true, throwIfNoEntry: false });
    return facts === undefined ? 'ENOENT' : `${facts.ino}:${facts.size}:${facts.mtimeNs}`;
  } catch (error) {
    return systemCodeOf(error) ?? 'unreadable';
  }
}

async function namesIn(folder: string): Promise<readonly string[]> {
  // A folder may be absent, or vanish while a publication replaces it.
  return (await readdir(folder).catch((): string[] => [])).sort();
}

import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { canonicalJsonBytes, codes, HyperSyncError, isSha512Hex, LIMITS, parseJson, sha512Hex } from '@hypersync/base';
import { diskError, readBounded, writeDurably } from '../durable-files.ts';
import { flushSync, createFileSync } from '@hypersync/base/durable-write';
import { pathExists } from '@hypersync/base/platform';
import * as shape from '@hypersync/base/shape';
import { isSystemCallError } from '@hypersync/base/system-error';
import { isServed, makeReadable, makeReadableParents, makeTreeReadable } from './tree-modes.ts';

/** One file of a publication, with its path relative to the tree. */
export interface TreeFile {
  readonly path: string;
  readonly bytes: Uint8Array;
}

interface Journal {
  readonly files: readonly { readonly path: string; readonly sha512: string }[];
  /** The files to delete once the others are in place. */
  readonly remove?: readonly string[];
}

/**
 * Writes all files to the tree, or none. It stages and fsyncs them, writes the journal (the commit point, after which
 * recovery completes the publication), and then renames them into place in order.
 * @param onStep Called before each change on disk. Tests use it to inject crashes.
 * @param remove The paths that the same commit deletes, after it has placed the files.
 */
export function commitFiles(
  tree: string,
  files: readonly TreeFile[],
  onStep: (step: string) => void = () => {},
  remove: readonly string[] = [],
): void {
  const staging = join(tree, '.publish', 'staging');
  const large = files.find(({ bytes }) => bytes.length > LIMITS.storedFileBytes);
  if (large !== undefined) {
    const message = `${large.path} would have more than ${LIMITS.storedFileBytes} bytes. Nothing was changed.`;
    throw new HyperSyncError(codes.limitExceeded, message);
  }
  onStep('clear');
  rmSync(staging, { recursive: true, force: true });
  try {
    mkdirSync(staging, { recursive: true });
    // Until its first publication, a tree has the modes that the umask of `init` gave it.
    if (!pathExists(join(tree, 'registry.json'))) makeTreeReadable(tree);
    for (const [number, file] of files.entries()) {
      onStep(`stage ${file.path}`);
      createFileSync(join(staging, String(number)), file.bytes, isServed(file.path) ? 0o644 : 0o600);
    }
    flushSync(staging);
  } catch (cause) {
    throw isSystemCallError(cause) ? diskError(staging, cause) : cause;
  }
  onStep('journal');
  writeJournal(journalPath(tree), files, remove);
  finishCommit(tree, onStep);
}

/**
 * Completes a committed publication that was interrupted, or discards an uncommitted one. Returns true if it completed
 * one.
 */
export function recoverTree(tree: string, onStep: (step: string) => void = () => {}): boolean {
  if (!pathExists(journalPath(tree))) {
    rmSync(join(tree, '.publish', 'staging'), { recursive: true, force: true });
    return false;
  }
  finishCommit(tree, onStep);
  return true;
}

/** Whether a commit to the tree or to its bucket has started and not finished. */
export function isInterrupted(tree: string): boolean {
  return pathExists(journalPath(tree)) || pathExists(uploadPath(tree));
}

/** Records the files that are about to be committed to a bucket, so that they can be recognized after a crash. */
export function recordUpload(tree: string, files: readonly TreeFile[]): void {
  writeJournal(uploadPath(tree), files);
}

/** Returns the SHA-512 of each recorded file by its path, in the order of writing. It is empty without a record. */
export function readUpload(tree: string): ReadonlyMap<string, string> {
  const files = pathExists(uploadPath(tree)) ? readJournal(uploadPath(tree)).files : [];
  return new Map(files.map(({ path, sha512 }) => [path, sha512]));
}

/** Deletes the record that {@link recordUpload} wrote. */
export function forgetUpload(tree: string): void {
  rmSync(uploadPath(tree), { force: true });
}

function finishCommit(tree: string, onStep: (step: string) => void): void {
  const staging = join(tree, '.publish', 'staging');
  const folders = new Set<string>();
  const { files, remove = [] } = readJournal(journalPath(tree));
  for (const [number, { path, sha512 }] of files.entries()) {
    const [staged, target] = [join(staging, String(number)), join(tree, path)];
    if (pathExists(staged)) {
      onStep(`place ${path}`);
      place(staged, tree, path);
      // The folders above may be new too.
      for (let folder = path; folder !== '.';) folders.add(join(tree, (folder = dirname(folder))));
    }
    const placed = readBounded(target, LIMITS.storedFileBytes);
    if (placed === null || sha512Hex(placed) !== sha512) {
      throw new HyperSyncError(
        codes.treeInconsistent,
        `${target} does not match the journal of the interrupted publication.`,
      );
    }
  }
  for (const path of remove) {
    const target = join(tree, path);
    onStep(`remove ${path}`);
    try {
      rmSync(target, { force: true });
    } catch (cause) {
      throw diskError(target, cause);
    }
    folders.add(dirname(target));
  }
  // Keep the journal until the changes are durable, so that they can be redone after a power loss.
  for (const folder of folders) flushSync(folder);
  onStep('done');
  rmSync(journalPath(tree), { force: true });
  rmSync(staging, { recursive: true, force: true });
}

function place(staged: string, tree: string, path: string): void {
  const target = join(tree, path);
  try {
    if (isServed(path)) {
      makeReadableParents(tree, path);
      makeReadable(staged);
    } else mkdirSync(dirname(target), { recursive: true });
    renameSync(staged, target);
  } catch (cause) {
    throw diskError(target, cause);
  }
}

function writeJournal(file: string, files: readonly TreeFile[], remove: readonly string[] = []): void {
  const digests = files.map(({ path, bytes }) => ({ path, sha512: sha512Hex(bytes) }));
  const journal = { schemaVersion: 1, files: digests, ...(remove.length > 0 && { remove }) };
  writeDurably(file, canonicalJsonBytes(journal));
}

function readJournal(path: string): Journal {
  // The journal has no limit, because revoking a key replaces the signatures of every version.
  const bytes = readBounded(path, Infinity) ?? new Uint8Array();
  const value: unknown = parseJson(bytes, { maxBytes: Infinity, maxDepth: 6, source: path });
  if (!isJournal(value))
    throw new HyperSyncError(codes.treeInconsistent, `${path} is not the journal of a publication.`);
  return value;
}

const isJournal = shape.record<Journal>({
  files: shape.list(shape.record<Journal['files'][number]>({ path: isPathInTree, sha512: isSha512Hex })),
  remove: shape.optional(shape.list(isPathInTree)),
});

function isPathInTree(path: unknown): path is string {
  return typeof path === 'string' && path.split('/').every((part) => part !== '' && part !== '..' && part !== '.');
}

function journalPath(tree: string): string {
  return join(tree, '.publish', 'journal.json');
}

function uploadPath(tree: string): string {
  return join(tree, '.publish', 'upload.json');
}

/** Lists a directory in sorted order. Returns an empty list if it does not exist. */
export function namesIn(directory: string): readonly string[] {
  return pathExists(directory) ? readdirSync(directory).sort() : [];
}

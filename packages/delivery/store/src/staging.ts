import { codes, HyperSyncError, type Sha512Hex } from '@hypersync/base';
import type { ArtifactEntry } from '@hypersync/manifest';
import type { VerifiedArtifact } from '@hypersync/trust';
import { isUnusableFile } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { treeName, type Layout } from './layout.ts';
import { checkFiles, readTree, removeTree, writeTree } from './tree.ts';

/**
 * Stages package trees under dot-prefixed temporary names, which need no journal entry. Each tree is fsynced in the
 * background while the next artifact downloads, and {@link Staging.durable} waits for all of them.
 */
export class Staging {
  readonly #fs: FileSystem;
  readonly #layout: Layout;
  readonly #flushes = new Map<Sha512Hex, Promise<void>>();
  readonly #checked = new WeakMap<ReadonlyMap<string, Uint8Array>, ArtifactEntry>();

  constructor(fs: FileSystem, layout: Layout) {
    this.#fs = fs;
    this.#layout = layout;
  }

  /** Throws HS-1506 unless the files match the signed list. Each set of files is checked only once. */
  check({ entry }: Pick<VerifiedArtifact, 'entry'>, files: ReadonlyMap<string, Uint8Array>): void {
    if (this.#checked.get(files) === entry) return;
    checkFiles(entry, files);
    this.#checked.set(files, entry);
  }

  /** Checks and writes a tree, unless an intact copy is already in the package store. */
  add(artifact: Pick<VerifiedArtifact, 'entry'>, files: ReadonlyMap<string, Uint8Array>): void {
    const { entry } = artifact;
    const digest = entry.tarball.sha512;
    if (this.#flushes.has(digest)) return;
    this.check(artifact, files);
    const isThere = this.#fs.stat(this.#layout.tree(digest)) !== null;
    if (isThere && isIntact(this.#fs, this.#layout, entry)) return;
    // Register the tree before writing, so that `discard` also removes a partial write.
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    // `durable` reports the failure later. Until then it must not count as an unhandled rejection.
    promise.catch(() => {});
    this.#flushes.set(digest, promise);
    try {
      resolve(this.#fs.sync(writeTree(this.#fs, this.#path(digest), files)));
    } catch (thrown) {
      reject(thrown);
      throw thrown;
    }
  }

  has(digest: Sha512Hex): boolean {
    return this.#flushes.has(digest);
  }

  /** Resolves when every staged tree is durable. */
  async durable(): Promise<void> {
    await allSettled(this.#flushes.values());
  }

  /** Hands a durable tree over to the caller, who must rename it into place. Returns its temporary path. */
  take(digest: Sha512Hex): string {
    this.#flushes.delete(digest);
    return this.#path(digest);
  }

  #path(digest: Sha512Hex): string {
    return `${this.#layout.trees}/.new-${treeName(digest)}`;
  }

  /** Removes the staged trees that were not committed. */
  async discard(): Promise<void> {
    await Promise.allSettled(this.#flushes.values());
    for (const digest of this.#flushes.keys()) {
      try {
        removeTree(this.#fs, this.#path(digest));
      } catch {
        // The disk may be failing. The next command removes what is left.
      }
    }
    this.#flushes.clear();
  }
}

/** Waits for all fsyncs and then throws the first failure, so that none is still running during a rollback. */
export async function allSettled(flushes: Iterable<Promise<void>>): Promise<void> {
  for (const outcome of await Promise.allSettled(flushes)) if (outcome.status === 'rejected') throw outcome.reason;
}

/** Hashes every file of an artifact's tree. Returns false if the tree is missing, damaged or unreadable. */
export function isIntact(fs: FileSystem, layout: Layout, entry: ArtifactEntry): boolean {
  try {
    readTree(fs, layout.tree(entry.tarball.sha512), entry);
    return true;
  } catch (thrown) {
    if (isUnusableFile(thrown)) return false;
    throw thrown;
  }
}

/** Hashes a reused tree again, because it may have been damaged since the plan was made. */
export function requireIntact(fs: FileSystem, layout: Layout, entry: ArtifactEntry): void {
  if (isIntact(fs, layout, entry)) return;
  throw new HyperSyncError(
    codes.storedTreeDamaged,
    `The plan reuses ${entry.name} ${entry.version}, but its stored files are damaged.`,
    {
      details: { package: entry.name, version: entry.version },
    },
  );
}

import type { Sha512Hex } from '@hypersync/base';
import type { LockFiles } from '@hypersync/base/lock-files';
import { codeOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { generationIds, namesIn, readCurrent, treeDigest, treeName, type Layout } from './layout.ts';
import { purge, retire } from './removal.ts';
import type { TransactionContext } from './transaction.ts';
import { removeTree } from './tree.ts';

/** What a garbage collection removed. */
export interface Collected {
  readonly generations: readonly number[];
  readonly trees: readonly Sha512Hex[];
  readonly bytes: number;
  /** Generations that were kept because a process is using them. */
  readonly inUse: readonly number[];
}

/**
 * Removes all generations except `current`, the generations in use (attack C07), the `needed` ones and `keep` others,
 * and then all unreferenced trees. The others are chosen from `preferred` first, and then from the newest healthy
 * generations that are older than `current`. Generations are removed before trees, each in one atomic step, so no
 * visible generation ever lacks a tree.
 */
export async function collectGarbage(
  context: TransactionContext,
  locks: LockFiles,
  keep: number,
  isHealthy: (generation: number) => boolean,
  { preferred, needed }: Readonly<Record<'preferred' | 'needed', readonly number[]>>,
): Promise<Collected> {
  const { fs, layout } = context;
  const current = readCurrent(fs, layout);
  const ids = generationIds(fs, layout);
  const isRollbackTarget = (id: number): boolean => (current === null || id < current) && isHealthy(id);
  const rank = (id: number): number => preferred.toReversed().indexOf(id);
  const others = ids
    .filter((id) => id !== current && !needed.includes(id))
    .toSorted((a, b) => rank(a) - rank(b) || Number(isRollbackTarget(a)) - Number(isRollbackTarget(b)) || a - b);
  const held = others
    .slice(0, Math.max(0, others.length - keep))
    .map((id) => ({ id, release: locks.acquire(layout.use(id), 'exclusive') }));
  try {
    const generations = held
      .filter((one) => one.release !== null)
      .map((one) => one.id)
      .toSorted((a, b) => a - b);
    const inUse = held.filter((one) => one.release === null).map((one) => one.id);
    const referenced = treesOf(
      fs,
      layout,
      ids.filter((id) => !generations.includes(id)),
    );
    const trees = referenced === null ? [] : presentTrees(fs, layout).filter((digest) => !referenced.has(digest));
    const bytes = generations.length + trees.length === 0 ? 0 : await removeAll(context, generations, trees);
    // Keep the directory itself, because recreating it would need free space.
    const partial = namesIn(fs, layout.partial).map((name) => removeTree(fs, `${layout.partial}/${name}`));
    removeOldTemporaries(context);
    return { generations, trees, bytes: partial.reduce((sum, size) => sum + size, bytes), inUse };
  } finally {
    for (const { release } of held) release?.();
  }
}

/** Removes one generation unless it is active or in use. Its trees stay until the next garbage collection. */
export async function discardGeneration(context: TransactionContext, locks: LockFiles, id: number): Promise<void> {
  const { fs, layout } = context;
  if (readCurrent(fs, layout) === id || !generationIds(fs, layout).includes(id)) return;
  const release = locks.acquire(layout.use(id), 'exclusive');
  if (release === null) return;
  try {
    await removeAll(context, [id], []);
  } finally {
    release();
  }
}

/**
 * Removes generations and trees without writing a journal entry, so that it works on a full disk. A crash leaves only
 * dot-prefixed names, which the next command removes.
 */
async function removeAll(
  { fs, layout }: TransactionContext,
  generations: readonly number[],
  trees: readonly Sha512Hex[],
): Promise<number> {
  const goneGenerations = generations.map((id) => {
    removeTree(fs, layout.health(id));
    return retire(fs, layout.generations, String(id));
  });
  await fs.sync([layout.generations]);
  const goneTrees = trees.map((digest) => retire(fs, layout.trees, treeName(digest)));
  await fs.sync([layout.trees]);
  let bytes = 0;
  for (const name of goneGenerations) bytes += purge(fs, layout.generations, name);
  for (const name of goneTrees) bytes += purge(fs, layout.trees, name);
  return bytes;
}

/**
 * Returns the trees that the generations reference, or null if one is unreadable, in which case no tree is safe to
 * remove.
 */
function treesOf(fs: FileSystem, layout: Layout, ids: readonly number[]): ReadonlySet<Sha512Hex> | null {
  const digests = new Set<Sha512Hex>();
  try {
    for (const id of ids) {
      const folder = layout.generation(id);
      const links = fs.readDirectory(`${folder}/plugins`).map((name) => `${folder}/plugins/${name}`);
      for (const link of [...links, `${folder}/runtime`]) {
        const digest = treeDigest(fs.readLink(link).split('/').at(-1) ?? '');
        if (digest === null) return null;
        digests.add(digest);
      }
    }
  } catch (thrown) {
    if (codeOf(thrown) === null) throw thrown;
    return null;
  }
  return digests;
}

function presentTrees(fs: FileSystem, layout: Layout): readonly Sha512Hex[] {
  return namesIn(fs, layout.trees)
    .map(treeDigest)
    .filter((digest) => digest !== null);
}

const HOUR_MS = 3_600_000;

/**
 * Removes temporary files left by killed metadata writes. Recent ones are kept, because their command may still be
 * running.
 */
function removeOldTemporaries({ fs, layout, clock }: TransactionContext): void {
  for (const name of namesIn(fs, layout.trust)) {
    const path = `${layout.trust}/${name}`;
    const stat = name.startsWith('.new-') ? fs.stat(path) : null;
    if (stat !== null && stat.mtimeMs < clock.now() - HOUR_MS) fs.remove(path);
  }
}

/**
 * @file B+ trees of checksummed blocks. The reference to a block holds the block's checksum, so the root verifies each
 * entry of its tree, and also the absence of every other key. A lost or outdated block fails the check like a corrupt
 * block.
 */
import { Block, BlockBuilder, type BlockRef } from './index-block.ts';
import type { Bounds } from './memtable.ts';
import type { Key, Version } from '../model/record.ts';

/** Returns the block that a reference names, or throws. */
export type ReadBlock = (ref: BlockRef) => Block;

/** Where an update reads and stores the blocks of a tree. */
export interface BlockStorage {
  readonly read: ReadBlock;
  /** Stores a block under an ID, or under a new one. */
  write(block: Block, id: number | undefined): BlockRef;
  remove(id: number): void;
}

/** The new version of a key, or null to remove its entry. */
export type Change = readonly [Key, Version | null];

/** Decides whether to read a subtree. `range` has all of its keys, and none of another subtree's. */
export type SubtreeFilter = (ref: BlockRef, range: Bounds) => boolean;

/** Returns the leaf in which a key belongs. */
export function findLeaf(read: ReadBlock, root: BlockRef, key: Key): Block {
  let block = read(root);
  while (block.level > 0) block = read(block.child(block.childIndex(key)));
  return block;
}

/** Counts the keys before this one that are not deleted. It reads one block of each level. */
export function countBefore(read: ReadBlock, root: BlockRef, key: Key): number {
  let count = 0;
  let block = read(root);
  while (block.level > 0) {
    const index = block.childIndex(key);
    count += block.liveBefore(index);
    block = read(block.child(index));
  }
  return count + block.liveBefore(block.lowerBound(key));
}

/** Yields the leaves that may have keys within the bounds, in order. `end` is the first key after this subtree. */
export function* leaves(
  read: ReadBlock,
  ref: BlockRef,
  bounds: Bounds,
  isWanted: SubtreeFilter,
  end: Key | null = null,
): Generator<Block> {
  const block = read(ref);
  if (block.level === 0) {
    yield block;
    return;
  }
  let index = block.childIndex(bounds.from);
  for (let from = block.key(index); bounds.to === null || from < bounds.to;) {
    const child = block.child(index++);
    const to = index < block.count ? block.key(index) : end;
    if (isWanted(child, { from, to })) yield* leaves(read, child, bounds, isWanted, to);
    if (to === null || index === block.count) return;
    from = to;
  }
}

/**
 * Applies changes, which must be in key order, and returns the new root. A tree without entries has none.
 *
 * @param onReplace Called for each change whose key has an entry, with the position of that entry.
 */
export function updateTree(
  storage: BlockStorage,
  root: BlockRef | undefined,
  changes: readonly Change[],
  onReplace: (key: Key, leaf: Block, index: number) => void = () => {},
): BlockRef | undefined {
  return changes.length === 0 ? root : new TreeUpdate(storage, changes, onReplace).apply(root);
}

const EMPTY_LEAF = new Block(Buffer.alloc(5));

/** The entries that will replace some neighboring blocks, and the IDs of those blocks. */
interface Replacement {
  readonly builder: BlockBuilder;
  readonly ids: number[];
}

type Child = readonly [firstKey: Key, ref: BlockRef];

class TreeUpdate {
  readonly #storage: BlockStorage;
  readonly #changes: readonly Change[];
  readonly #onReplace: (key: Key, leaf: Block, index: number) => void;
  readonly #levels: Replacement[] = [];
  #applied = 0;

  constructor(
    storage: BlockStorage,
    changes: readonly Change[],
    onReplace: (key: Key, leaf: Block, index: number) => void,
  ) {
    this.#storage = storage;
    this.#changes = changes;
    this.#onReplace = onReplace;
  }

  apply(root: BlockRef | undefined): BlockRef | undefined {
    const block = root === undefined ? EMPTY_LEAF : this.#storage.read(root);
    let { level } = block;
    if (root !== undefined) this.#level(level).ids.push(root.id);
    this.#merge(block, null);
    let top = this.#store(level);
    while (top.length > 1) {
      const { builder } = this.#level(++level);
      for (const [key, ref] of top) builder.addChild(key, ref);
      top = this.#store(level);
    }
    return top[0] && this.#collapse(top[0][1]);
  }

  /** Removes the roots that have only one child. */
  #collapse(root: BlockRef): BlockRef {
    const block = this.#storage.read(root);
    if (block.level === 0 || block.count > 1) return root;
    this.#storage.remove(root.id);
    return this.#collapse(block.child(0));
  }

  /** Adds the entries of a block to the builder of its level, with the changes to the keys before `end`. */
  #merge(block: Block, end: Key | null): void {
    const { builder } = this.#level(block.level);
    let copied = 0;
    for (let change = this.#nextChange(end); change !== undefined; change = this.#nextChange(end)) {
      const index = block.level === 0 ? block.lowerBound(change[0]) : block.childIndex(change[0]);
      builder.copy(block, copied, index);
      copied = block.level === 0 ? this.#changeEntry(block, index, change) : this.#changeChildren(block, index, end);
    }
    builder.copy(block, copied, block.count);
  }

  /** Returns the index of the first entry that it has not replaced. */
  #changeEntry(leaf: Block, index: number, [key, version]: Change): number {
    this.#applied++;
    if (version !== null) this.#level(0).builder.addVersion(key, version);
    if (!leaf.hasKeyAt(index, key)) return index;
    this.#onReplace(key, leaf, index);
    return index + 1;
  }

  /** Rewrites a child, and the following ones while the result is sparse. Returns the index of the next child. */
  #changeChildren(parent: Block, first: number, end: Key | null): number {
    const { builder, ids } = this.#level(parent.level - 1);
    let index = first;
    do {
      const child = parent.child(index++);
      ids.push(child.id);
      this.#merge(this.#storage.read(child), index < parent.count ? parent.key(index) : end);
    } while (index < parent.count && builder.isSparse);
    for (const [key, ref] of this.#store(parent.level - 1)) this.#level(parent.level).builder.addChild(key, ref);
    return index;
  }

  #store(level: number): Child[] {
    const { builder, ids } = this.#level(level);
    const children: Child[] = [];
    builder.finish((block) => children.push([block.key(0), this.#storage.write(block, ids.shift())]));
    for (let id = ids.pop(); id !== undefined; id = ids.pop()) this.#storage.remove(id);
    return children;
  }

  #nextChange(end: Key | null): Change | undefined {
    const change = this.#changes[this.#applied];
    return change !== undefined && (end === null || change[0] < end) ? change : undefined;
  }

  #level(level: number): Replacement {
    return (this.#levels[level] ??= { builder: new BlockBuilder(level), ids: [] });
  }
}

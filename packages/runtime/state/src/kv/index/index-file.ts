import { crc32 } from 'node:zlib';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import { BlockCache } from './block-cache.ts';
import { Block, hasDeleteBefore, type BlockRef } from './index-block.ts';
import { IndexDatabase, ROOT_ID, type ReportDamage } from './index-database.ts';
import { decodeRoot, encodeRoot, isInUse, withChecksum, withoutChecksum } from './index-root.ts';
import type { IndexProgress, IndexRoot, Obsolete, SpaceTrees } from './index-root.ts';
import { countBefore, findLeaf, leaves, updateTree } from './index-tree.ts';
import type { BlockStorage, Change, ReadBlock, SubtreeFilter } from './index-tree.ts';
import type { Bounds, IndexEntry } from './memtable.ts';
import { PrefetchedEntries } from './prefetched-entries.ts';
import { DELETED, type Key, type Version } from '../model/record.ts';
import type { Segment } from '../log/segment-log.ts';

type EntryFilter = (key: Key, version: Version) => boolean;

const RECENT_LOOKUPS = 1024;
/** A step of the scrub ends once it has read this much. */
const SCRUB_BYTES = 256 * 1024;
/** Once this many segments have been dropped, their checksums are removed without waiting for the next batch. */
const DROPPED_SEGMENTS = 32;
/**
 * The most blocks to write between two syncs of the file, which is 8 MiB. The mechanism's log is on the same disk, so
 * its syncs have to wait for these blocks.
 */
const UNSYNCED_BLOCKS = 2048;

const ALL_KEYS: Bounds = { from: '', to: null };
const ALL_SUBTREES: SubtreeFilter = () => true;

/** The version stored with every entry of a tree of leases, where only the keys matter. */
const LEASED: Version = { locator: 0, space: 0, createRevision: 0, modRevision: 0, version: 0, lease: 0, size: 0 };
const LEASE_DIGITS = 11;
const leasePrefix = (lease: number): Key => lease.toString(36).padStart(LEASE_DIGITS, '0');

/** One transaction. Everything that it leaves out stays as it is. */
export interface IndexUpdate {
  readonly obsolete: Obsolete;
  readonly progress?: IndexProgress;
  /** The changes to one key space, in key order. */
  readonly entries?: { readonly space: number; readonly changes: readonly Change[] };
  /** The checksums of the segments that `progress.through` newly covers. */
  readonly checksums?: readonly (readonly [Segment, Buffer])[];
}

/** Where a scrub continues: in the trees of a space, and then in the checksums of the segments. */
interface ScrubPosition {
  space: number;
  tree: 'keys' | 'leases';
  key: Key;
  segment: number;
}

/**
 * The file that maps each key to its latest record, and each segment to the checksums of its pages. It is derived from
 * the segments, so it need not be durable: after a power loss it is consistent but may be behind.
 *
 * The root is read once and then kept in memory. Every other row is verified against it whenever it is read, so a
 * method returns what was written or throws: HS-2024 for damage, and HS-2027 for another failure.
 */
export class IndexFile {
  readonly #database: IndexDatabase;
  readonly #damaged: ReportDamage;
  readonly #cache: BlockCache;
  readonly #prefetched: PrefetchedEntries;
  /** Recent results of `get`, all from one key space. A transaction looks each key up twice. */
  readonly #recent = new Map<Key, Version | undefined>();
  #recentSpace = 0;
  #root: IndexRoot;
  /** Whether anything has been removed since the last checkpoint. */
  #hasRemoved = false;
  /** The number of blocks that have been written since the last attempt at a checkpoint. */
  #unsyncedBlocks = 0;

  private constructor(database: IndexDatabase, root: IndexRoot, damaged: ReportDamage, plan: MemoryPlan) {
    this.#cache = new BlockCache(plan.blockCacheBytes);
    this.#prefetched = new PrefetchedEntries(plan.prefetchBytes);
    this.#database = database;
    this.#root = root;
    this.#damaged = damaged;
  }

  /** Replaces the file with one that covers no segment. */
  static create(path: string, obsolete: Obsolete, damaged: ReportDamage, plan: MemoryPlan): IndexFile {
    const progress = { through: obsolete.firstSegment - 1, upTo: 0, hash: '' };
    const root = { progress, obsolete, trees: [], nextBlock: 1 };
    return new IndexFile(
      IndexDatabase.create(path, encodeRoot(root), damaged, plan.pageCacheBytes),
      root,
      damaged,
      plan,
    );
  }

  /** Returns null if the file is missing, has never been written to, or has another format. */
  static async open(path: string, damaged: ReportDamage, plan: MemoryPlan): Promise<IndexFile | null> {
    const database = IndexDatabase.open(path, damaged, plan.pageCacheBytes);
    let root: IndexRoot | null = null;
    try {
      if (database?.checkSchema() !== true) return null;
      const content = withoutChecksum(database.get('root', ROOT_ID));
      if (content === null) throw damaged('its root is missing or wrong');
      root = decodeRoot(content);
      return root && new IndexFile(database, root, damaged, plan);
    } finally {
      if (root === null) await database?.close();
    }
  }

  static remove(path: string): void {
    IndexDatabase.remove(path);
  }

  get progress(): IndexProgress {
    return this.#root.progress;
  }

  /**
   * Whether the file still has every entry that a state needs. A later state of this member may have compacted further.
   */
  retains({ compactRevision, spaces, firstSegment }: Obsolete): boolean {
    const removed = this.#root.obsolete;
    return (
      removed.compactRevision <= compactRevision &&
      removed.firstSegment <= firstSegment &&
      spaces.every((space) => isInUse(removed, space))
    );
  }

  get(space: number, key: Key): Version | undefined {
    const root = this.#treesOf(space)?.keys;
    if (root === undefined) return undefined;
    if (space === this.#recentSpace && this.#recent.has(key)) return this.#recent.get(key);
    const prefetched = this.#prefetched.get(space, key);
    if (prefetched !== undefined) return prefetched ?? undefined;
    const leaf = findLeaf(this.#read, root, key);
    const index = leaf.lowerBound(key);
    const version = leaf.hasKeyAt(index, key) ? leaf.version(index, space) : undefined;
    if (space !== this.#recentSpace || this.#recent.size >= RECENT_LOOKUPS) this.#recent.clear();
    this.#recentSpace = space;
    this.#recent.set(key, version);
    return version;
  }

  /** Yields the entries within the bounds in key order, except for those of the subtrees that the filter rejects. */
  scan(space: number, bounds: Bounds, isWanted: SubtreeFilter, keeps?: EntryFilter): Generator<IndexEntry> {
    return this.#entries(this.#treesOf(space)?.keys, space, bounds, isWanted, keeps);
  }

  /** Looks keys up now, so that a later `get` reads no block. */
  prefetch(space: number, keys: readonly Key[]): void {
    const entries = keys.map((key): Change => [key, this.get(space, key) ?? null]);
    this.#prefetched.add(space, entries);
  }

  /** Counts the keys within the bounds that are not deleted. */
  count(space: number, { from, to }: Bounds): number {
    const root = this.#treesOf(space)?.keys;
    if (root === undefined) return 0;
    return (to === null ? root.live : countBefore(this.#read, root, to)) - countBefore(this.#read, root, from);
  }

  /** Yields the keys that have this lease in any space. */
  *leased(lease: number): Generator<Key> {
    const bounds = { from: leasePrefix(lease), to: leasePrefix(lease + 1) };
    for (const { space, leases } of this.#root.trees)
      for (const [key] of this.#entries(leases, space, bounds, ALL_SUBTREES)) yield key.slice(LEASE_DIGITS);
  }

  /** Returns the page checksums of a segment, unless it is not covered yet. */
  checksumsOf(segment: Segment): Buffer | undefined {
    return segment.number > this.progress.through ? undefined : this.#readChecksums(this.#database, segment);
  }

  write({ obsolete, progress = this.progress, entries, checksums = [] }: IndexUpdate): void {
    const database = this.#database;
    let { trees, nextBlock } = this.#root;
    const storage: BlockStorage = {
      read: this.#read,
      write: (block, id = nextBlock++) => {
        this.#cache.delete(id);
        database.put('blocks', id, block.bytes);
        this.#unsyncedBlocks++;
        return { id, checksum: crc32(block.bytes), ...block.summarize() };
      },
      remove: (id) => {
        this.#cache.delete(id);
        database.delete('blocks', id, id + 1);
      },
    };
    this.#recent.clear();
    database.transaction(() => {
      if (entries !== undefined) trees = this.#updateSpace(storage, entries.space, entries.changes);
      for (const [{ number, hash }, pages] of checksums)
        database.put('segments', number, withChecksum(Buffer.from(hash, 'hex'), pages));
      database.delete('segments', 0, obsolete.firstSegment);
      database.put('root', ROOT_ID, encodeRoot({ progress, obsolete, trees, nextBlock }));
    });
    this.#root = { progress, obsolete, trees, nextBlock };
    if (entries !== undefined) this.#prefetched.update(entries.space, entries.changes);
    this.#hasRemoved ||= entries?.changes.some(([, version]) => version === null) ?? false;
  }

  hasObsolete(obsolete: Obsolete): boolean {
    const dropped = obsolete.firstSegment - this.#root.obsolete.firstSegment;
    return dropped >= DROPPED_SEGMENTS || this.#findObsolete(obsolete) !== undefined;
  }

  /** Removes up to `limit` obsolete entries. */
  removeObsolete(obsolete: Obsolete, limit: number): void {
    const trees = this.#findObsolete(obsolete);
    if (trees === undefined) {
      this.#hasRemoved = true;
      return this.write({ obsolete });
    }
    const { space } = trees;
    const { deletedBefore } = obsolete;
    const entries = isInUse(obsolete, space)
      ? this.scan(space, ALL_KEYS, (ref) => hasDeleteBefore(ref, deletedBefore)).filter(
          ([, { size, modRevision }]) => size === DELETED && modRevision < deletedBefore,
        )
      : this.scan(space, ALL_KEYS, ALL_SUBTREES);
    const changes = Array.from(entries.take(limit), ([key]): Change => [key, null]);
    this.write({ obsolete, entries: { space, changes } });
  }

  /**
   * Verifies every row as it is on disk, in steps between which the file may be written. Yields each step's size.
   *
   * @param segments Returns the segments that exist at the time, oldest first.
   */
  *scrub(segments: () => readonly Segment[]): Generator<number> {
    const position: ScrubPosition = { space: 0, tree: 'keys', key: '', segment: 0 };
    for (let isComplete = false; !isComplete;) {
      let bytes = 0;
      isComplete = this.#database.readUncached((database) => {
        for (const read of this.#verifyFrom(position, database, segments())) {
          bytes += read;
          if (bytes >= SCRUB_BYTES) return false;
        }
        return true;
      });
      yield bytes;
    }
  }

  get isCheckpointDue(): boolean {
    return this.#unsyncedBlocks >= UNSYNCED_BLOCKS;
  }

  /** Empties the write-ahead log. Nothing may be written meanwhile. */
  async checkpoint(): Promise<void> {
    this.#unsyncedBlocks = 0;
    await this.#database.checkpoint(this.#hasRemoved ? 'TRUNCATE' : 'PASSIVE');
    this.#hasRemoved = false;
  }

  close(): Promise<void> {
    return this.#database.close();
  }

  readonly #read: ReadBlock = (ref) => {
    let block = this.#cache.get(ref);
    if (block === undefined) this.#cache.add(ref, (block = this.#readBlock(this.#database, ref)));
    return block;
  };

  #readBlock(database: IndexDatabase, { id, checksum }: BlockRef): Block {
    const bytes = database.get('blocks', id);
    if (bytes === undefined) throw this.#damaged(`block ${id} is missing`);
    if (bytes.length === 0 || crc32(bytes) !== checksum) throw this.#damaged(`the checksum of block ${id} is wrong`);
    return new Block(bytes);
  }

  #readChecksums(database: IndexDatabase, { number, hash }: Segment): Buffer {
    const content = withoutChecksum(database.get('segments', number));
    if (content?.toString('hex', 0, hash.length / 2) !== hash)
      throw this.#damaged(`the checksums of segment ${number} are missing or wrong`);
    return content.subarray(hash.length / 2);
  }

  #treesOf(space: number): SpaceTrees | undefined {
    return this.#root.trees.find((trees) => trees.space === space);
  }

  #findObsolete(obsolete: Obsolete): SpaceTrees | undefined {
    return this.#root.trees.find(
      ({ space, keys }) => !isInUse(obsolete, space) || hasDeleteBefore(keys, obsolete.deletedBefore),
    );
  }

  *#entries(
    root: BlockRef | undefined,
    space: number,
    bounds: Bounds,
    isWanted: SubtreeFilter,
    keeps?: EntryFilter,
  ): Generator<IndexEntry> {
    if (root === undefined) return;
    for (const leaf of leaves(this.#read, root, bounds, isWanted)) {
      const end = bounds.to === null ? leaf.count : leaf.lowerBound(bounds.to);
      for (let index = leaf.lowerBound(bounds.from); index < end; index++) {
        const key = leaf.key(index);
        const version = leaf.version(index, space);
        if (keeps === undefined || keeps(key, version)) yield [key, version];
      }
    }
  }

  /** Changes the keys of a space, and its tree of leases accordingly. Returns the trees of all spaces. */
  #updateSpace(storage: BlockStorage, space: number, changes: readonly Change[]): readonly SpaceTrees[] {
    const old = this.#treesOf(space);
    const leaseChanges = new Map<Key, Version | null>();
    for (const [key, version] of changes)
      if (version !== null && version.lease !== 0) leaseChanges.set(leasePrefix(version.lease) + key, LEASED);
    const keys = updateTree(storage, old?.keys, changes, (key, leaf, index) => {
      const lease = old?.leases === undefined ? 0 : leaf.version(index, space).lease;
      if (lease === 0) return;
      // A key that keeps its lease needs no change.
      const entry = leasePrefix(lease) + key;
      if (!leaseChanges.delete(entry)) leaseChanges.set(entry, null);
    });
    const sorted = [...leaseChanges].sort(([a], [b]) => (a < b ? -1 : 1));
    const leases = updateTree(storage, old?.leases, sorted);
    const others = this.#root.trees.filter((trees) => trees !== old);
    return keys === undefined ? others : [...others, { space, keys, leases }].sort((a, b) => a.space - b.space);
  }

  /** Verifies the root and the rows from a position on. Whenever it yields a size, it has advanced the position. */
  *#verifyFrom(position: ScrubPosition, database: IndexDatabase, segments: readonly Segment[]): Generator<number> {
    const root = encodeRoot(this.#root);
    if (database.get('root', ROOT_ID)?.equals(root) !== true) throw this.#damaged('its root is missing or wrong');
    let bytes = root.length;
    const read: ReadBlock = (ref) => {
      const block = this.#readBlock(database, ref);
      bytes += block.bytes.length;
      return block;
    };
    for (const trees of this.#root.trees.filter(({ space }) => space >= position.space)) {
      if (trees.space > position.space) Object.assign(position, { space: trees.space, tree: 'keys', key: '' });
      for (const tree of position.tree === 'keys' ? (['keys', 'leases'] as const) : (['leases'] as const)) {
        if (tree !== position.tree) Object.assign(position, { tree, key: '' });
        const ref = trees[tree];
        for (const leaf of ref === undefined ? [] : leaves(read, ref, { from: position.key, to: null }, ALL_SUBTREES)) {
          position.key = `${leaf.key(leaf.count - 1)}\0`;
          yield bytes;
          bytes = 0;
        }
      }
    }
    position.space = Number.POSITIVE_INFINITY;
    yield bytes;
    for (const segment of segments) {
      if (segment.number < position.segment || segment.number > this.progress.through) continue;
      position.segment = segment.number + 1;
      yield this.#readChecksums(database, segment).length;
    }
  }
}

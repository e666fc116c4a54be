import { DELETED, type Key, type Locator, type Version } from '../model/record.ts';

/** A key with one of its versions. */
export type IndexEntry = readonly [Key, Version];

/** The keys from `from` up to but excluding `to`. A `to` of null means no upper bound. */
export interface Bounds {
  readonly from: Key;
  readonly to: Key | null;
}

/** Whether a key is within the bounds. */
export const isWithin = ({ from, to }: Bounds, key: Key): boolean => key >= from && (to === null || key < to);

/** Whether a key whose latest version is this one may have existed at a revision. */
const mayExistAt = ({ size, modRevision }: Version, revision: number): boolean =>
  size !== DELETED || modRevision > revision;

/** Whether a key whose latest version is this one was created or deleted after a revision. */
export const isCreatedOrDeletedAfter = ({ size, createRevision, modRevision }: Version, revision: number): boolean =>
  (size === DELETED ? modRevision : createRevision) > revision;

/** Returns whether a key exists according to the index file. */
export type IsStored = (space: number, key: Key) => boolean;

/** A chunk is split when it reaches this size, which bounds the cost of an insertion. */
const CHUNK_ENTRIES = 256;

/** An earlier version of a key, which may become durable before the later ones. */
interface Earlier {
  readonly version: Version;
  earlier: Earlier | null;
}

interface Entry {
  readonly key: Key;
  version: Version;
  /** The last version in each earlier segment, newest first. */
  earlier: Earlier | null;
  /** Whether the key exists according to the index file. */
  isStored: boolean;
}

/** Whether an entry is the delete of a key that exists according to the index file. */
const isHiding = ({ version, isStored }: Entry): boolean => isStored && version.size === DELETED;

/** Returns what an entry adds to the number of keys in the index file: 1, 0 or -1. */
const gainOf = ({ version, isStored }: Entry): number => Number(version.size !== DELETED) - Number(isStored);

/** Consecutive entries, with a summary that lets a scan skip them. */
class Chunk {
  readonly entries: Entry[];
  live = 0;
  hiding = 0;
  gain = 0;
  /** An upper bound on the create revisions of its keys. */
  newestCreate = 0;
  /** Bounds on the revisions of its deletes. They stay as they are when a delete is overwritten. */
  oldestDelete = Number.POSITIVE_INFINITY;
  newestDelete = 0;

  constructor(entries: Entry[]) {
    this.entries = entries;
    for (const entry of entries) this.count(entry, 1);
  }

  count(entry: Entry, sign: 1 | -1): void {
    const { version, isStored } = entry;
    this.gain += sign * gainOf(entry);
    if (version.size !== DELETED) {
      this.live += sign;
      this.newestCreate = Math.max(this.newestCreate, version.createRevision);
      return;
    }
    if (isStored) this.hiding += sign;
    this.oldestDelete = Math.min(this.oldestDelete, version.modRevision);
    this.newestDelete = Math.max(this.newestDelete, version.modRevision);
  }

  /** Returns the index of the first entry whose key is not less than this one. */
  lowerBound(key: Key): number {
    const { entries } = this;
    let low = 0;
    let high = entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (entries[middle]!.key < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Which versions to move to the index file. */
export interface Selection {
  /** The latest version before this locator, for each key that has one. */
  readonly before: Locator;
  /** If set, only deletes before this revision. */
  readonly deletedBefore?: number;
}

/** The entries of one key space that have not been written to the index file yet. They are always sorted. */
export class Memtable {
  readonly #entries = new Map<Key, Entry>();
  /** There is always at least one chunk. Only the first may be empty. */
  readonly #chunks = [new Chunk([])];
  /** The lowest key that belongs in each chunk. */
  readonly #starts: Key[] = [''];
  readonly #leased = new Map<number, Set<Key>>();
  readonly #isStored: IsStored;
  #hiding = 0;

  /** @param isStored Called once for each key that is added. */
  constructor(isStored: IsStored = () => false) {
    this.#isStored = isStored;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Whether the table has deleted a key that exists according to the index file. */
  hides(key: Key): boolean {
    const entry = this.#hiding > 0 ? this.#entries.get(key) : undefined;
    return entry !== undefined && isHiding(entry);
  }

  get(key: Key): Version | undefined {
    return this.#entries.get(key)?.version;
  }

  /**
   * Sets the latest version of a key, and returns whether the key is new.
   *
   * @param segmentStart The locator at which the version's segment starts.
   */
  set(key: Key, version: Version, segmentStart: Locator): boolean {
    const entry = this.#entries.get(key);
    this.#moveLease(key, entry?.version.lease ?? 0, version.lease);
    if (entry === undefined) {
      this.#insert({ key, version, earlier: null, isStored: this.#isStored(version.space, key) });
      return true;
    }
    if (entry.version.locator < segmentStart) entry.earlier = { version: entry.version, earlier: entry.earlier };
    // Overwriting a key that exists changes no summary, so it needs no search.
    const chunk = entry.version.size === DELETED || version.size === DELETED ? this.#chunks[this.#chunkOf(key)] : null;
    this.#hiding -= Number(isHiding(entry));
    chunk?.count(entry, -1);
    entry.version = version;
    chunk?.count(entry, 1);
    this.#hiding += Number(isHiding(entry));
    return false;
  }

  /** Yields the keys that may have existed at a revision, in order. The table must not change meanwhile. */
  scan(bounds: Bounds, revision: number): Generator<IndexEntry> {
    return this.#scan(bounds, revision, ({ live, newestDelete }) => live > 0 || newestDelete > revision, mayExistAt);
  }

  /** Like `scan`, for the keys that were created or deleted after a revision. */
  createdOrDeletedAfter(bounds: Bounds, revision: number): Generator<IndexEntry> {
    const hasAny = (chunk: Chunk): boolean => Math.max(chunk.newestCreate, chunk.newestDelete) > revision;
    return this.#scan(bounds, revision, hasAny, isCreatedOrDeletedAfter);
  }

  /** Returns by how much the number of keys within the bounds exceeds that of the index file. */
  gain({ from, to }: Bounds): number {
    const first = this.#chunkOf(from);
    const last = to === null ? this.#chunks.length - 1 : this.#chunkOf(to);
    let gain = -this.#gainBefore(first, from);
    for (let at = first; at < last; at++) gain += this.#chunks[at]!.gain;
    return gain + (to === null ? this.#chunks[last]!.gain : this.#gainBefore(last, to));
  }

  /** Asks again which keys the index file has. It pauses after each chunk, and nothing may change meanwhile. */
  *recheckStored(): Generator<void> {
    for (const [at, { entries, hiding }] of this.#chunks.entries()) {
      for (const entry of entries) entry.isStored = this.#isStored(entry.version.space, entry.key);
      const chunk = new Chunk(entries);
      this.#chunks[at] = chunk;
      this.#hiding += chunk.hiding - hiding;
      yield;
    }
  }

  /** Whether the table has deleted all `count` keys that the index file has in a range. */
  hidesAll({ from, to }: Bounds, count: number): boolean {
    if (count === 0 || count > this.#hiding) return count === 0;
    const first = this.#chunkOf(from);
    const last = to === null ? this.#chunks.length - 1 : this.#chunkOf(to);
    let hidden = -this.#hidingBefore(first, from);
    for (let at = first; at < last; at++) hidden += this.#chunks[at]!.hiding;
    return hidden + (to === null ? this.#chunks[last]!.hiding : this.#hidingBefore(last, to)) === count;
  }

  /** Whether the table may have a delete from before this revision. */
  hasDeleteBefore(revision: number): boolean {
    return this.#chunks.some(({ oldestDelete }) => oldestDelete < revision);
  }

  /** Returns the keys whose latest version has this lease. */
  leased(lease: number): Iterable<Key> {
    return this.#leased.get(lease) ?? [];
  }

  /**
   * Passes the selected versions of about `limit` keys to `write`, in key order, and forgets them unless that throws.
   * Returns the key at which to continue, or null at the end.
   */
  moveOut(from: Key, limit: number, selection: Selection, write: (entries: IndexEntry[]) => void): Key | null {
    const { deletedBefore } = selection;
    const chunks = this.#chunks;
    const isRelevant = (chunk: Chunk): boolean => deletedBefore === undefined || chunk.oldestDelete < deletedBefore;
    let first = this.#chunkOf(from);
    while (first < chunks.length && !isRelevant(chunks[first]!)) first++;
    if (first === chunks.length) return null;
    const entries: Entry[] = [];
    let end = first;
    while (end < chunks.length && entries.length < limit) entries.push(...chunks[end++]!.entries);
    const selected = entries.map((entry) => select(entry, selection));
    const moved: IndexEntry[] = [];
    for (const [i, version] of selected.entries()) if (version !== undefined) moved.push([entries[i]!.key, version]);
    if (moved.length > 0) write(moved);
    const next = this.#starts[end] ?? null;
    const kept = entries.filter((entry, i) => this.#forget(entry, selected[i]));
    this.#replaceChunks(first, end, kept);
    return next;
  }

  *#scan(
    { from, to }: Bounds,
    revision: number,
    hasAny: (chunk: Chunk) => boolean,
    isWanted: (version: Version, revision: number) => boolean,
  ): Generator<IndexEntry> {
    const first = this.#chunkOf(from);
    const last = to === null ? this.#chunks.length - 1 : this.#chunkOf(to);
    for (let at = first; at <= last; at++) {
      const chunk = this.#chunks[at]!;
      if (!hasAny(chunk)) continue;
      const end = at === last && to !== null ? chunk.lowerBound(to) : chunk.entries.length;
      for (let index = at === first ? chunk.lowerBound(from) : 0; index < end; index++) {
        const { key, version } = chunk.entries[index]!;
        if (isWanted(version, revision)) yield [key, version];
      }
    }
  }

  /** Forgets a version that the file now has, and all earlier ones. Returns whether a later one remains. */
  #forget(entry: Entry, written: Version | undefined): boolean {
    if (written === undefined) return true;
    if (written === entry.version) {
      this.#entries.delete(entry.key);
      this.#moveLease(entry.key, written.lease, 0);
      return false;
    }
    let successor: Earlier = entry;
    while (successor.earlier !== null && successor.earlier.version !== written) successor = successor.earlier;
    successor.earlier = null;
    entry.isStored = written.size !== DELETED;
    return true;
  }

  #insert(entry: Entry): void {
    const at = this.#chunkOf(entry.key);
    const chunk = this.#chunks[at]!;
    this.#entries.set(entry.key, entry);
    chunk.entries.splice(chunk.lowerBound(entry.key), 0, entry);
    chunk.count(entry, 1);
    if (isHiding(entry)) this.#hiding++;
    if (chunk.entries.length >= CHUNK_ENTRIES) this.#replaceChunks(at, at + 1, chunk.entries);
  }

  /** Replaces the chunks from `first` up to but excluding `end` with half-full ones that hold these entries. */
  #replaceChunks(first: number, end: number, entries: readonly Entry[]): void {
    const chunks: Chunk[] = [];
    for (let at = 0; at < entries.length; at += CHUNK_ENTRIES / 2)
      chunks.push(new Chunk(entries.slice(at, at + CHUNK_ENTRIES / 2)));
    if (first === 0 && chunks.length === 0) chunks.push(new Chunk([]));
    const starts = chunks.map((chunk, i) => (i === 0 ? this.#starts[first]! : chunk.entries[0]!.key));
    this.#starts.splice(first, end - first, ...starts);
    for (const { hiding } of this.#chunks.splice(first, end - first, ...chunks)) this.#hiding -= hiding;
    for (const { hiding } of chunks) this.#hiding += hiding;
  }

  #chunkOf(key: Key): number {
    const starts = this.#starts;
    let low = 0;
    let high = starts.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (starts[middle]! <= key) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Counts the entries of a chunk that come before a key and hide a key of the index file. */
  #hidingBefore(at: number, key: Key): number {
    const chunk = this.#chunks[at]!;
    if (chunk.hiding === 0) return 0;
    const end = chunk.lowerBound(key);
    if (chunk.hiding === chunk.entries.length) return end;
    let hiding = 0;
    for (let index = 0; index < end; index++) if (isHiding(chunk.entries[index]!)) hiding++;
    return hiding;
  }

  /** Adds up the gains of the entries of a chunk that come before a key. */
  #gainBefore(at: number, key: Key): number {
    const chunk = this.#chunks[at]!;
    let gain = 0;
    for (let index = chunk.lowerBound(key) - 1; index >= 0; index--) gain += gainOf(chunk.entries[index]!);
    return gain;
  }

  #moveLease(key: Key, from: number, to: number): void {
    if (from === to) return;
    const keys = this.#leased.get(from);
    if (keys?.delete(key) === true && keys.size === 0) this.#leased.delete(from);
    if (to !== 0) this.#leased.set(to, (this.#leased.get(to) ?? new Set<Key>()).add(key));
  }
}

function select(entry: Entry, { before, deletedBefore }: Selection): Version | undefined {
  let candidate: Earlier | null = entry;
  while (candidate !== null && candidate.version.locator >= before) candidate = candidate.earlier;
  const version = candidate?.version;
  if (version === undefined || deletedBefore === undefined) return version;
  return version.size === DELETED && version.modRevision < deletedBefore ? version : undefined;
}

/** Merges two scans in key order. Where both have the same key, the first wins. */
export function* merged(
  first: Iterator<IndexEntry, unknown>,
  second: Iterator<IndexEntry, unknown>,
): Generator<IndexEntry> {
  let a = first.next();
  let b = second.next();
  while (a.done !== true) {
    const key = a.value[0];
    for (; b.done !== true && b.value[0] < key; b = second.next()) yield b.value;
    yield a.value;
    if (b.done !== true && b.value[0] === key) b = second.next();
    a = first.next();
  }
  for (; b.done !== true; b = second.next()) yield b.value;
}

import type { Key, Version } from './record.ts';

export type IndexEntry = readonly [Key, Version];

/** The keys from `from` up to but excluding `to`. A `to` of null means no upper bound. */
export interface Bounds {
  readonly from: Key;
  readonly to: Key | null;
}

export const isWithin = ({ from, to }: Bounds, key: Key): boolean => key >= from && (to === null || key < to);

/** The latest versions of the keys in one key space. It sorts the keys only when they are scanned. */
class SortedVersions {
  readonly versions = new Map<Key, Version>();
  #sorted: Key[] = [];
  #added: Key[] = [];

  set(key: Key, version: Version): void {
    const { size } = this.versions;
    if (this.versions.set(key, version).size > size) this.#added.push(key);
  }

  get keys(): readonly Key[] {
    if (this.#added.length > 32) this.#sorted = [...this.#sorted, ...this.#added].sort();
    else for (const key of this.#added) this.#sorted.splice(lowerBound(this.#sorted, key), 0, key);
    this.#added = [];
    return this.#sorted;
  }
}

function lowerBound(keys: readonly Key[], key: Key): number {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Index entries that have not been written to the index file yet. */
export class Memtable {
  readonly #spaces = new Map<number, SortedVersions>();
  readonly #leased = new Map<number, Set<Key>>();

  get size(): number {
    return this.#spaces.values().reduce((sum, { versions }) => sum + versions.size, 0);
  }

  get(space: number, key: Key): Version | undefined {
    return this.#spaces.get(space)?.versions.get(key);
  }

  set(key: Key, version: Version): void {
    let space = this.#spaces.get(version.space);
    if (space === undefined) this.#spaces.set(version.space, (space = new SortedVersions()));
    space.set(key, version);
    const { lease } = version;
    if (lease !== 0) this.#leased.set(lease, (this.#leased.get(lease) ?? new Set<Key>()).add(key));
  }

  /** Yields entries in key order. The table must not change until the scan has ended. */
  *scan(space: number, bounds: Bounds): Generator<IndexEntry> {
    const found = this.#spaces.get(space);
    if (found === undefined) return;
    const { keys, versions } = found;
    for (let i = lowerBound(keys, bounds.from); i < keys.length && isWithin(bounds, keys[i]!); i++)
      yield [keys[i]!, versions.get(keys[i]!)!];
  }

  *unsorted(): Generator<IndexEntry> {
    for (const { versions } of this.#spaces.values()) yield* versions;
  }

  /** Yields all entries, in key order within each space. */
  *entries(): Generator<IndexEntry> {
    for (const space of this.#spaces.keys()) yield* this.scan(space, { from: '', to: null });
  }

  /** Returns the keys that have had this lease. */
  leased(lease: number): Iterable<Key> {
    return this.#leased.get(lease) ?? [];
  }
}

/** Merges scans in key order. Where several have the same key, the first scan wins. */
export function* merged(scans: readonly Iterator<IndexEntry, unknown>[]): Generator<IndexEntry> {
  const advance = (scan: Iterator<IndexEntry, unknown>): IndexEntry | undefined => {
    const next = scan.next();
    return next.done === true ? undefined : next.value;
  };
  const heads = scans.map(advance);
  for (;;) {
    let least: IndexEntry | undefined;
    for (const head of heads) if (head !== undefined && (least === undefined || head[0] < least[0])) least = head;
    if (least === undefined) return;
    yield least;
    for (const [i, head] of heads.entries()) if (head?.[0] === least[0]) heads[i] = advance(scans[i]!);
  }
}

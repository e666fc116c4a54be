import type { Keyspace } from '../kv/keyspace/keyspace.ts';
import type { Bounds } from '../kv/index/memtable.ts';
import type { Key } from '../kv/model/record.ts';

/** About this many lists can be paged at the same time without counting anything twice. */
const CAPACITY = 64;

/** The number of keys that a range had at a revision. */
interface KnownCount extends Bounds {
  readonly revision: number;
  readonly count: number;
}

/** The latest counts of a key space. The keys of a revision never change, so no write makes a count invalid. */
export class RecentCounts {
  static readonly #byKeyspace = new WeakMap<Keyspace, RecentCounts>();
  /** Oldest first. */
  readonly #counts: KnownCount[] = [];

  static of(keyspace: Keyspace): RecentCounts {
    const counts = this.#byKeyspace.get(keyspace) ?? new RecentCounts();
    this.#byKeyspace.set(keyspace, counts);
    return counts;
  }

  /** Removes and returns the count of a range that has the same end, and starts at or before the same key. */
  take({ from, to }: Bounds, revision: number): { readonly from: Key; readonly count: number } | undefined {
    const at = this.#counts.findLastIndex((one) => one.revision === revision && one.to === to && one.from <= from);
    return at < 0 ? undefined : this.#counts.splice(at, 1)[0];
  }

  add({ from, to }: Bounds, revision: number, count: number): void {
    if (this.#counts.push({ from, to, revision, count }) > CAPACITY) this.#counts.shift();
  }
}

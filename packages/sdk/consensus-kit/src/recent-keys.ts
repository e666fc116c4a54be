/**
 * A bounded set with FIFO eviction. It keeps a separate queue, because repeatedly deleting the first key of a `Set`
 * makes each lookup of the first key skip all the deleted slots.
 */
export class RecentKeys {
  readonly #capacity: number;
  readonly #known = new Set<string>();
  /** The keys in insertion order, starting at index `#first`. */
  #order: string[] = [];
  #first = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  has(key: string): boolean {
    return this.#known.has(key);
  }

  /** Adds a key and evicts the oldest one if the set is full. An existing key keeps its position. */
  add(key: string): void {
    if (this.#known.has(key)) return;
    this.#known.add(key);
    this.#order.push(key);
    if (this.#known.size <= this.#capacity) return;
    this.#known.delete(this.#order[this.#first]!);
    if (++this.#first < this.#capacity) return;
    this.#order = this.#order.slice(this.#first);
    this.#first = 0;
  }

  /** Returns the keys, oldest first. */
  keys(): readonly string[] {
    return this.#order.slice(this.#first);
  }

  clone(): RecentKeys {
    const copy = new RecentKeys(this.#capacity);
    copy.#order = this.#order.slice(this.#first);
    for (const key of copy.#order) copy.#known.add(key);
    return copy;
  }
}

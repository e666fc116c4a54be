import type { StateWriter, Vector } from '@hypersync/consensus-kit';
import { encodeSiblings, type DottedStore, type Snapshot } from '../dotted-store.ts';

/** The keys merged in one step. A KiB of changed values counts as one more. */
export const SLICE = 8_192;

/** Merges a snapshot into a store in slices. Nothing else may use the store meanwhile. */
export class Merge {
  readonly snapshot: Snapshot;
  /** The new record of each changed key, or null if it was deleted. */
  readonly changes: (readonly [key: string, record: Uint8Array | null])[] = [];
  readonly #keys: readonly string[];
  #next = 0;

  private constructor(snapshot: Snapshot, keys: readonly string[]) {
    this.snapshot = snapshot;
    this.#keys = keys;
  }

  static begin(snapshot: Snapshot, store: DottedStore): Merge {
    const onlyLocal = store.keys.from('').filter((key) => !snapshot.siblings.has(key));
    return new Merge(snapshot, [...snapshot.siblings.keys(), ...onlyLocal]);
  }

  /** Merges the next slice. Returns true if it was the last. */
  advance(store: DottedStore, delivered: Vector | null): boolean {
    for (let budget = SLICE; budget > 0 && this.#next < this.#keys.length; budget--) {
      const key = this.#keys[this.#next]!;
      this.#next++;
      const siblings = store.merge(key, this.snapshot, delivered);
      if (siblings === null) continue;
      const record = siblings.length === 0 ? null : encodeSiblings(siblings);
      this.changes.push([key, record]);
      budget -= (record?.length ?? 0) / 1024;
    }
    return this.#next === this.#keys.length;
  }

  clone(): Merge {
    const copy = new Merge(this.snapshot, this.#keys);
    copy.#next = this.#next;
    for (const change of this.changes) copy.changes.push(change);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.snapshot.vector, this.#next, this.changes]);
  }
}

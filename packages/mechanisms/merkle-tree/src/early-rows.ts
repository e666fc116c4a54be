import type { StateWriter } from '@hypersync/consensus-kit';
import type { KeyedSet } from './keyed-set.ts';
import { rowBytes, writeRow, type Row } from './row.ts';

/** Maximum total size of the buffered rows. */
const MAX_BYTES = 16 * 1024 * 1024;

/** Buffers rows that arrive before earlier rows of their author, because reordering is more common than loss. */
export class EarlyRows {
  readonly #max: number;
  #rows: readonly Row[] = [];
  #dropped = 0;

  constructor(max: number) {
    this.#max = max;
  }

  get count(): number {
    return this.#rows.length;
  }

  /** Status counters. `dropped` counts rows that did not fit in the buffer; repair fetches them later. */
  get counters(): { readonly early: number; readonly dropped: number } {
    return { early: this.#rows.length, dropped: this.#dropped };
  }

  hold(row: Row): void {
    if (this.#rows.some((held) => held.author === row.author && held.sequence === row.sequence)) return;
    const bytes = this.#rows.reduce((sum, held) => sum + rowBytes(held), rowBytes(row));
    if (this.#rows.length >= this.#max || bytes > MAX_BYTES) this.#dropped++;
    else this.#rows = [...this.#rows, row];
  }

  /** Removes and returns a row that is its author's next, if any. Discards rows that the set already includes. */
  takeNext(set: KeyedSet): Row | null {
    this.#rows = this.#rows.filter((row) => !set.includes(row));
    const next = this.#rows.find((row) => set.isNext(row)) ?? null;
    if (next !== null) this.#rows = this.#rows.filter((row) => row !== next);
    return next;
  }

  clone(): EarlyRows {
    const copy = new EarlyRows(this.#max);
    copy.#rows = this.#rows;
    copy.#dropped = this.#dropped;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.varint(this.#dropped).list(this.#rows, writeRow);
  }
}

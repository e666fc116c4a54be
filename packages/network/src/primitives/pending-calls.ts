/**
 * Who waits for an answer, by number. Not a plain Map: one whose entries come and go leaves its former tables in V8's old generation, where
 * they keep everything that they once held, a whole request each, until the next full collection. Here they keep empty cells.
 */
export class OpenCalls<T> {
  readonly #cells = new Map<number, { waiting: T | undefined }>();

  get size(): number {
    return this.#cells.size;
  }

  set(id: number, waiting: T): void {
    this.#cells.set(id, { waiting });
  }

  get(id: number): T | undefined {
    return this.#cells.get(id)?.waiting;
  }

  /** Removes it. */
  take(id: number): T | undefined {
    const cell = this.#cells.get(id);
    if (cell === undefined) return undefined;
    const { waiting } = cell;
    cell.waiting = undefined;
    this.#cells.delete(id);
    return waiting;
  }

  /** Oldest first. */
  ids(): readonly number[] {
    return [...this.#cells.keys()];
  }
}

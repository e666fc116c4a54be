/**
 * Pending calls by request ID. A plain `Map` with high churn leaves its old hash tables in V8's old generation, where
 * they retain whole requests until the next full collection. With this indirection they retain only empty cells.
 */
export class PendingCalls<T> {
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

  /** Removes and returns an entry. */
  take(id: number): T | undefined {
    const cell = this.#cells.get(id);
    if (cell === undefined) return undefined;
    const { waiting } = cell;
    cell.waiting = undefined;
    this.#cells.delete(id);
    return waiting;
  }

  /** Returns the pending IDs, oldest first. */
  ids(): readonly number[] {
    return [...this.#cells.keys()];
  }
}

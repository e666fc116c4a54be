/** Bounds the combined size of several lists as JSON. */
export class ByteBudget {
  #remaining: number;

  constructor(bytes: number) {
    this.#remaining = bytes;
  }

  /** Returns the leading items that still fit, and charges them to the budget. */
  take<T extends object>(items: readonly T[]): T[] {
    const taken: T[] = [];
    for (const item of items) {
      const bytes = Buffer.byteLength(JSON.stringify(item));
      if (bytes > this.#remaining) break;
      this.#remaining -= bytes;
      taken.push(item);
    }
    return taken;
  }
}

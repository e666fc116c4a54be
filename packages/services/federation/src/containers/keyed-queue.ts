/** Runs the tasks of one key one after another, and those of different keys concurrently. */
export class KeyedQueue {
  readonly #tails = new Map<string, Promise<unknown>>();

  run<Result>(key: string, task: () => Promise<Result>): Promise<Result> {
    const result = (this.#tails.get(key) ?? Promise.resolve()).then(task);
    const tail: Promise<unknown> = Promise.allSettled([result]).then(
      () => this.#tails.get(key) === tail && this.#tails.delete(key),
    );
    this.#tails.set(key, tail);
    return result;
  }

  /** Resolves when the tasks queued so far have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#tails.values());
  }
}

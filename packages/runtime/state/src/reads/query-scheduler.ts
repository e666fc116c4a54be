import { endOfTurn } from '@hypersync/base/event-loop';
import { Slice, type Work } from '../machine/work.ts';

/**
 * Runs a node's queries. The first step of each query runs at once, and most queries need no more. Longer queries take
 * turns within one slice of each turn of the event loop, so that they hold up neither the node nor a short query.
 */
export class QueryScheduler {
  /** Each function runs one step of a query, and returns whether that has ended. */
  readonly #running = new Set<() => boolean>();

  /** @param check Called before each later step. It ends the query by throwing. */
  run<T>(work: Work<T>, check: () => void): T | Promise<T> {
    const first = work.next();
    if (first.done === true) return first.value;
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.#running.add(() => {
      try {
        check();
        const step = work.next();
        if (step.done === true) resolve(step.value);
        return step.done === true;
      } catch (thrown) {
        reject(thrown);
        return true;
      }
    });
    if (this.#running.size === 1) void this.#runAll();
    return promise;
  }

  async #runAll(): Promise<void> {
    while (this.#running.size > 0) {
      await endOfTurn();
      const slice = new Slice();
      // A query that is added again moves to the end, where the iteration reaches it once more.
      for (const step of this.#running) {
        this.#running.delete(step);
        if (!step()) this.#running.add(step);
        if (!slice.allowsMore()) break;
      }
    }
  }
}

import type { KeyWatchBatch, KeyWatchRequest } from '@hypersync/kv-model';
import { endOfTurn } from '../primitives/time.ts';
import { Refusal } from '../store/refusal.ts';
import type { Store } from '../store/store.ts';
import { Watcher } from '../store/watchers.ts';

export interface KeyWatchDeps {
  /** Throws if the node has ended or its epoch has no store. */
  readonly store: () => Store;
  /** Resolves once the node has applied everything that was decided before the call. */
  readonly barrier: () => Promise<void>;
  /** Whether the node is in touch with the cluster. If not, it must not claim that nothing has changed. */
  readonly isCurrent: () => boolean;
  readonly ended: () => void;
}

const END = { done: true, value: undefined } as const;

/** One watch of a range of keys. It is not an async generator, because a generator cannot be ended while it awaits. */
export class KeyWatch implements AsyncIterableIterator<KeyWatchBatch> {
  readonly #request: KeyWatchRequest;
  readonly #deps: KeyWatchDeps;
  #watcher: Watcher | null = null;
  #unregister: () => void = () => {};
  #resume: () => void = () => {};
  #isEnded = false;

  constructor(request: KeyWatchRequest, deps: KeyWatchDeps) {
    this.#request = request;
    this.#deps = deps;
  }

  /** Whether `next` has returned every change up to the node's current revision. */
  get isSynced(): boolean {
    return !this.#isEnded && this.#watcher?.isBehind === false;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Calls must not overlap. */
  async next(): Promise<IteratorResult<KeyWatchBatch>> {
    try {
      const value = this.#isEnded ? null : await (this.#watcher === null ? this.#start() : this.#batch(this.#watcher));
      return value === null ? END : { done: false, value };
    } catch (thrown) {
      await this.return();
      throw thrown instanceof Refusal ? thrown.toError() : thrown;
    }
  }

  async return(): Promise<IteratorResult<KeyWatchBatch>> {
    this.#isEnded = true;
    this.#unregister();
    this.#deps.ended();
    this.wake();
    return END;
  }

  readonly wake = (): void => this.#resume();

  async #start(): Promise<KeyWatchBatch | null> {
    await this.#deps.barrier();
    if (this.#isEnded) return null;
    const store = this.#deps.store();
    const { state, historyStart } = store.state.keyspace;
    const first = this.#request.revision || state.revision + 1;
    if (first > state.revision + 1) throw new Refusal('future', state.revision);
    if (first < historyStart) throw new Refusal('compacted', historyStart);
    this.#watcher = new Watcher(this.#request, first - 1, this.wake);
    this.#unregister = store.watchers.add(this.#watcher);
    return { changes: [], revision: first - 1 };
  }

  async #batch(watcher: Watcher): Promise<KeyWatchBatch | null> {
    // A consumer that never waits for I/O would otherwise take all changes of a large delete in one turn.
    if (watcher.isBehind) await endOfTurn();
    const intervalMs = this.#request.progressMs || Number.POSITIVE_INFINITY;
    for (let dueAt = performance.now() + intervalMs; !this.#isEnded;) {
      const store = this.#deps.store();
      if (store.isBusy) {
        await Promise.race([store.untilIdle(), this.#sleep(Number.POSITIVE_INFINITY)]);
        continue;
      }
      const batch = store.isLoading ? null : watcher.next(store.state.keyspace);
      if (batch !== null && batch.changes.length > 0) return batch;
      if (performance.now() >= dueAt) {
        if (batch !== null && this.#deps.isCurrent()) return batch;
        dueAt = performance.now() + intervalMs;
      }
      await (batch !== null && watcher.isBehind ? endOfTurn() : this.#sleep(dueAt - performance.now()));
    }
    return null;
  }

  async #sleep(ms: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = Number.isFinite(ms) ? setTimeout(resolve, Math.ceil(ms)) : undefined;
    this.#resume = resolve;
    await promise;
    clearTimeout(timer);
  }
}

import type { Entry } from './keys.ts';
import { Lock, type LockDeps, type LockOptions } from './lock.ts';
import type { RequestOptions } from './store-access.ts';
import type { Value, Writable } from './value.ts';

export interface Leader {
  /** What the leader has published, such as its address. */
  readonly value: Value;
  /** Greater than that of every earlier leader. */
  readonly fencingToken: number;
}

/** A leader election. It is a lock whose holder publishes a value. */
export class Election {
  readonly #deps: LockDeps;

  /** @private */
  constructor(deps: LockDeps) {
    this.#deps = deps;
  }

  /** Waits until this candidate leads, like `Client.lock`. Releasing the lock resigns. */
  campaign(value: Writable, options: LockOptions = {}): Promise<Lock> {
    return Lock.acquire(this.#deps, value, options);
  }

  /** Returns the current leader, or undefined if there is no candidate. It may still be waiting for a former one. */
  async leader(options: RequestOptions = {}): Promise<Leader | undefined> {
    return leaderOf((await this.#deps.queue.read(options)).entries[0]);
  }

  /**
   * Yields the current leader, and then the latest one whenever it or its value has changed, until `signal` aborts.
   * Undefined means that there is none.
   */
  async *observe({ signal }: { readonly signal?: AbortSignal } = {}): AsyncGenerator<Leader | undefined, void> {
    const { queue } = this.#deps;
    for (let reported: number | undefined; ;) {
      if (signal?.aborted === true) return;
      const { entries, revision } = await queue.read();
      const current = entries[0]?.modRevision ?? 0;
      if (current !== reported) yield leaderOf(entries[0]);
      reported = current;
      await queue.changed(entries[0]?.key ?? queue.keys, revision, signal);
    }
  }
}

function leaderOf(entry: Entry | undefined): Leader | undefined {
  return entry && { value: entry.value, fencingToken: entry.createRevision };
}

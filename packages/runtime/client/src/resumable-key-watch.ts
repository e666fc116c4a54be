import { codes, HyperSyncError } from '@hypersync/base';
import type { KeyWatchBatch, KeyWatchRequest } from '@hypersync/kv-model';
import { isClosed, retryDelay, type Retrier } from './retry.ts';

type Open = (request: KeyWatchRequest) => AsyncIterableIterator<KeyWatchBatch>;

const END = { done: true, value: undefined } as const;

/**
 * Key watch that survives the loss of its node by resuming at another one. All nodes report the changes of a revision
 * in the same order, so within a revision that spans batches it skips as many as it has delivered.
 */
export class ResumableKeyWatch implements AsyncIterableIterator<KeyWatchBatch> {
  readonly #open: Open;
  readonly #request: KeyWatchRequest;
  readonly #retrier: Retrier;
  #source: AsyncIterableIterator<KeyWatchBatch>;
  /** All changes up to this revision have been delivered. Null until a node has confirmed the watch. */
  #revision: number | null = null;
  /** The number of delivered changes that are later than `#revision`. */
  #partial = 0;
  /** The number of changes that the current source will still repeat. */
  #repeated = 0;
  /** Whether the current source has sent its first batch. */
  #isConfirmed = false;
  #isClosed = false;

  constructor(open: Open, request: KeyWatchRequest, retrier: Retrier) {
    this.#open = open;
    this.#request = request;
    this.#retrier = retrier;
    this.#source = open(request);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @throws The last node's error if no node accepts the watch in time. */
  async next(): Promise<IteratorResult<KeyWatchBatch>> {
    let deadline = Number.POSITIVE_INFINITY;
    for (let retry = 0; !this.#isClosed; retry++) {
      try {
        const { done, value } = await this.#source.next();
        if (done === true) break;
        const batch = this.#follow(value);
        if (batch !== null) return { done: false, value: batch };
        deadline = Number.POSITIVE_INFINITY;
      } catch (error) {
        if (isClosed(error)) break;
        deadline = Math.min(deadline, performance.now() + this.#retrier.timeoutMs);
        if (performance.now() >= deadline || !this.#retrier.recovers(error)) throw error;
        if (this.#revision === 0 && !this.#request.revision) throw cannotResume(error);
        const delayMs = retryDelay(error, retry);
        await new Promise((resolve) => setTimeout(resolve, delayMs));
        if (!this.#isClosed) this.#reopen();
      }
    }
    return END;
  }

  async return(): Promise<IteratorResult<KeyWatchBatch>> {
    this.#isClosed = true;
    await this.#source.return?.();
    return END;
  }

  #reopen(): void {
    this.#repeated = this.#partial;
    this.#isConfirmed = false;
    this.#source = this.#open(
      this.#revision === null ? this.#request : { ...this.#request, revision: this.#revision + 1 },
    );
  }

  /** Advances the cursor. Returns the part of the batch that is new, or null if there is none. */
  #follow({ changes: all, revision }: KeyWatchBatch): KeyWatchBatch | null {
    const isResumed = !this.#isConfirmed && this.#revision !== null;
    this.#isConfirmed = true;
    if (isResumed) return null;
    const changes = all.slice(this.#repeated);
    this.#repeated -= all.length - changes.length;
    const isAdvanced = revision !== this.#revision;
    const incomplete = changes.filter(({ entry }) => entry.modRevision > revision).length;
    this.#partial = incomplete + (isAdvanced ? 0 : this.#partial);
    this.#revision = revision;
    return changes.length > 0 || all.length === 0 || isAdvanced ? { changes, revision } : null;
  }
}

/** A mechanism without revisions keeps no history, and each of its members has its own order of changes. */
function cannotResume(cause: HyperSyncError): HyperSyncError {
  return new HyperSyncError(codes.watchInterrupted, `The watch may have missed changes. ${cause.message}`, { cause });
}

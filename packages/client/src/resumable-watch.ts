import { codes, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import type { ClientNews, Place } from '@hypersync/network';

/** Event of a watch: a decision, a node event, or a gap in the decisions. */
export type WatchNews =
  | Exclude<ClientNews, { type: 'bearing' }>
  /**
   * Some decisions before `next` were not delivered and never will be. The state includes them, so read the keys you
   * need. Mechanisms without total order report a gap after every lost connection, and only the epoch of `next` is
   * meaningful.
   */
  | { readonly type: 'gap'; readonly next: Place };

/** Errors after which the watch is reopened: the connection was lost, or the consumer was too slow. */
const GOES_ON: readonly ErrorCode[] = [codes.connectionLost, codes.inFlightLimitReached];
const PAUSE_MS = 50;

/** Watch that survives connection loss by resuming at the next node, after the last decision it delivered. */
export class SteadyWatch implements AsyncIterableIterator<WatchNews> {
  readonly #open: (from: Place | undefined) => AsyncIterableIterator<ClientNews>;
  readonly #patienceMs: number;
  #source: AsyncIterableIterator<ClientNews>;
  /** Position of the next decision; undefined until the first node has reported where the watch starts. */
  #next: Place | undefined;
  #over = false;

  /** @param timeoutMs How long reconnecting may take. */
  constructor(open: (from: Place | undefined) => AsyncIterableIterator<ClientNews>, patienceMs: number, from?: Place) {
    this.#open = open;
    this.#patienceMs = patienceMs;
    this.#next = from;
    this.#source = open(from);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @throws The last node's error if no node accepts the watch in time. */
  async next(): Promise<IteratorResult<WatchNews>> {
    let deadline = Number.POSITIVE_INFINITY;
    while (!this.#over) {
      try {
        const { done, value } = await this.#source.next();
        if (done === true) break;
        const news = this.#follow(value);
        if (news !== null) return { done: false, value: news };
        deadline = Number.POSITIVE_INFINITY;
      } catch (error) {
        if (isHyperSyncError(error) && error.details['closed'] === true) break;
        deadline = Math.min(deadline, performance.now() + this.#patienceMs);
        if (!mayGoOn(error) || performance.now() >= deadline) throw error;
        await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
        if (!this.#over) this.#source = this.#open(this.#next);
      }
    }
    return { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<WatchNews>> {
    this.#over = true;
    await this.#source.return?.();
    return { done: true, value: undefined };
  }

  /** Advances the cursor. Returns null for events that the consumer does not need. */
  #follow(news: ClientNews): WatchNews | null {
    if (news.type === 'bearing') {
      this.#next = news.next;
      return news.missed ? { type: 'gap', next: news.next } : null;
    }
    if (news.type === 'decision' && news.position.class === 'total-order')
      this.#next = { epoch: news.position.epoch, index: news.position.index + 1 };
    return news;
  }
}

function mayGoOn(error: unknown): error is HyperSyncError {
  return isHyperSyncError(error) && (error.details['retryable'] === true || GOES_ON.includes(error.code));
}

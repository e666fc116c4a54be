import { codes, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import type { ClientNews, Place } from '@hypersync/network';

/** Decisions, whatever else happens on the node, and where decisions are missing. */
export type WatchNews =
  | Exclude<ClientNews, { type: 'bearing' }>
  /**
   * Decisions before `next` were not told and will not be: the state holds them, so read what you need. A mechanism without one order of
   * all decisions says this after every lost connection, and only the epoch of `next` counts.
   */
  | { readonly type: 'gap'; readonly next: Place };

/** The watch ended with its connection, or because it was read too slowly. */
const GOES_ON: readonly ErrorCode[] = [codes.connectionLost, codes.inFlightLimitReached];
const PAUSE_MS = 50;

/** A watch that outlives its connections: at the next node it goes on after the last decision that was told. */
export class SteadyWatch implements AsyncIterableIterator<WatchNews> {
  readonly #open: (from: Place | undefined) => AsyncIterableIterator<ClientNews>;
  readonly #patienceMs: number;
  #source: AsyncIterableIterator<ClientNews>;
  /** Of the next decision; undefined until the first node has said where the watch begins. */
  #next: Place | undefined;
  #over = false;

  /** `patienceMs`: how long it may take to find a node again. */
  constructor(open: (from: Place | undefined) => AsyncIterableIterator<ClientNews>, patienceMs: number, from?: Place) {
    this.#open = open;
    this.#patienceMs = patienceMs;
    this.#next = from;
    this.#source = open(from);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Throws what the last node answered when no node takes the watch in time. */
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

  /** Null for what only this watch needs to know. */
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

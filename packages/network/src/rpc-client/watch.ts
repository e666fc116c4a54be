import { codes, HyperSyncError } from '@hypersync/base';
import type { ClientNews } from '../rpc/messages.ts';

/** Maximum bytes buffered for a slow consumer. */
const HELD_BYTES = 16 * 1024 * 1024;

/** Buffers the events of a watch for a single consumer. Leaving the consumer's loop ends the watch. */
export class ClientWatch implements AsyncIterableIterator<ClientNews> {
  readonly #stop: () => void;
  #held: ClientNews[] = [];
  #bytes = 0;
  #end: { readonly error: HyperSyncError | null } | null = null;
  #waiting: PromiseWithResolvers<IteratorResult<ClientNews>> | null = null;

  constructor(stop: () => void) {
    this.#stop = stop;
  }

  push(news: ClientNews): void {
    if (this.#end !== null) return;
    if (this.#waiting !== null) {
      this.#waiting.resolve({ done: false, value: news });
      this.#waiting = null;
      return;
    }
    this.#held.push(news);
    this.#bytes += costOf(news);
    if (this.#bytes <= HELD_BYTES) return;
    this.#stop();
    this.fail(
      new HyperSyncError(
        codes.inFlightLimitReached,
        'The watch was closed because its events were consumed too slowly.',
      ),
    );
  }

  /** Ends the watch. The consumer receives the buffered events first, then the error, if any. */
  fail(error: HyperSyncError | null): void {
    this.#end ??= { error };
    if (error === null) this.#waiting?.resolve({ done: true, value: undefined });
    else this.#waiting?.reject(error);
    this.#waiting = null;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<ClientNews>> {
    const news = this.#held.shift();
    if (news !== undefined) {
      this.#bytes -= costOf(news);
      return Promise.resolve({ done: false, value: news });
    }
    if (this.#end?.error != null) return Promise.reject(this.#end.error);
    if (this.#end !== null) return Promise.resolve({ done: true, value: undefined });
    this.#waiting = Promise.withResolvers();
    return this.#waiting.promise;
  }

  return(): Promise<IteratorResult<ClientNews>> {
    if (this.#end === null) this.#stop();
    this.fail(null);
    [this.#held, this.#bytes] = [[], 0];
    return Promise.resolve({ done: true, value: undefined });
  }
}

function costOf(news: ClientNews): number {
  return 200 + (news.type === 'decision' ? (news.value?.length ?? 0) + news.certificate.length : 0);
}

import { codes, HyperSyncError } from '@hypersync/base';
import type { ClientWatchEvent } from '../rpc/messages.ts';

/** Maximum bytes buffered for a slow consumer. */
const MAX_BUFFERED_BYTES = 16 * 1024 * 1024;

/** Buffers the events of a watch for a single consumer. Leaving the consumer's loop ends the watch. */
export class ClientWatch implements AsyncIterableIterator<ClientWatchEvent> {
  readonly #stop: () => void;
  #buffer: ClientWatchEvent[] = [];
  #bytes = 0;
  #end: { readonly error: HyperSyncError | null } | null = null;
  #waiting: PromiseWithResolvers<IteratorResult<ClientWatchEvent>> | null = null;

  constructor(stop: () => void) {
    this.#stop = stop;
  }

  push(event: ClientWatchEvent): void {
    if (this.#end !== null) return;
    if (this.#waiting !== null) {
      this.#waiting.resolve({ done: false, value: event });
      this.#waiting = null;
      return;
    }
    this.#buffer.push(event);
    this.#bytes += costOf(event);
    if (this.#bytes <= MAX_BUFFERED_BYTES) return;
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

  next(): Promise<IteratorResult<ClientWatchEvent>> {
    const event = this.#buffer.shift();
    if (event !== undefined) {
      this.#bytes -= costOf(event);
      return Promise.resolve({ done: false, value: event });
    }
    if (this.#end?.error != null) return Promise.reject(this.#end.error);
    if (this.#end !== null) return Promise.resolve({ done: true, value: undefined });
    this.#waiting = Promise.withResolvers();
    return this.#waiting.promise;
  }

  return(): Promise<IteratorResult<ClientWatchEvent>> {
    if (this.#end === null) this.#stop();
    this.fail(null);
    [this.#buffer, this.#bytes] = [[], 0];
    return Promise.resolve({ done: true, value: undefined });
  }
}

function costOf(event: ClientWatchEvent): number {
  return 200 + (event.type === 'decision' ? (event.value?.length ?? 0) + event.certificate.length : 0);
}

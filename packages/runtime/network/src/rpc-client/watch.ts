import { codes, HyperSyncError } from '@hypersync/base';
import type { ClientWatchEvent } from '../rpc/messages.ts';
import type { KeyEntry, KeyWatchBatch } from '@hypersync/kv-model';

/** Maximum bytes buffered for a slow consumer. A single event may be larger. */
const MAX_BUFFERED_BYTES = 16 * 1024 * 1024;

/** Buffers the events of a watch for a single consumer. Leaving the consumer's loop ends the watch. */
export class ClientWatch<Event> implements AsyncIterableIterator<Event> {
  readonly #stop: () => void;
  readonly #sizeOf: (event: Event) => number;
  #buffer: Event[] = [];
  #bytes = 0;
  #end: { readonly error: HyperSyncError | null } | null = null;
  #waiting: { resolve(result: IteratorResult<Event>): void; reject(error: unknown): void } | null = null;

  /** @param sizeOf Estimates the memory that an event holds, in bytes. */
  constructor(stop: () => void, sizeOf: (event: Event) => number) {
    this.#stop = stop;
    this.#sizeOf = sizeOf;
  }

  push(event: Event): void {
    if (this.#end !== null) return;
    if (this.#waiting !== null) {
      this.#waiting.resolve({ done: false, value: event });
      this.#waiting = null;
      return;
    }
    this.#buffer.push(event);
    this.#bytes += this.#sizeOf(event);
    if (this.#bytes <= MAX_BUFFERED_BYTES || this.#buffer.length === 1) return;
    this.#stop();
    this.fail(
      new HyperSyncError(
        codes.inFlightLimitReached,
        'The watch was closed because its events were consumed too slowly.',
        { details: { retryable: true } },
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

  next(): Promise<IteratorResult<Event>> {
    const event = this.#buffer.shift();
    if (event !== undefined) {
      this.#bytes -= this.#sizeOf(event);
      return Promise.resolve({ done: false, value: event });
    }
    if (this.#end?.error != null) return Promise.reject(this.#end.error);
    if (this.#end !== null) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve, reject) => (this.#waiting = { resolve, reject }));
  }

  return(): Promise<IteratorResult<Event>> {
    if (this.#end === null) this.#stop();
    this.fail(null);
    this.#buffer = [];
    this.#bytes = 0;
    return Promise.resolve({ done: true, value: undefined });
  }
}

/** The estimated size of an object, without the bytes that it refers to. */
const OBJECT_BYTES = 200;

/** Estimates the memory of an event of the decision stream. */
export function sizeOfEvent(event: ClientWatchEvent): number {
  return OBJECT_BYTES + (event.type === 'decision' ? (event.value?.length ?? 0) + event.certificate.length : 0);
}

/** Estimates the memory of a batch of a key watch. */
export function sizeOfBatch({ changes }: KeyWatchBatch): number {
  return changes.reduce((sum, { entry, previous }) => sum + sizeOfEntry(entry) + sizeOfEntry(previous), OBJECT_BYTES);
}

function sizeOfEntry(entry: KeyEntry | undefined): number {
  if (entry === undefined) return 0;
  const siblings = entry.siblings?.reduce((sum, { value }) => sum + OBJECT_BYTES + value.length, 0) ?? 0;
  return OBJECT_BYTES + entry.key.length + entry.value.length + siblings;
}

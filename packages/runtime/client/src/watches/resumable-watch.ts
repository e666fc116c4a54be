import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { withDeadline } from '@hypersync/network';
import { pause } from '../abort.ts';
import { Outage } from '../outage.ts';
import { isClosed, retryDelay, type Retrier } from '../retry.ts';
import type { CommandOptions } from '../store-access.ts';

/** Remembers how far a watch has come, so that it can continue at another node. */
export interface Cursor<Received, Item> {
  /** Asks a node for everything after the cursor. */
  open(): AsyncIterableIterator<Received>;
  /** Advances the cursor. Returns the part that is new to the consumer, or null if there is none. */
  advance(received: Received): Item | null;
  /** Learns why the watch was interrupted. Throws if it cannot continue without missing something. */
  interrupt(error: HyperSyncError): void;
}

const END = { done: true, value: undefined } as const;

/** A watch that survives the loss of its node. It ends without an error on its signal, or when its client is closed. */
export class ResumableWatch<Received, Item> implements AsyncIterableIterator<Item> {
  readonly #cursor: Cursor<Received, Item>;
  readonly #retrier: Retrier;
  readonly #options: CommandOptions;
  readonly #outage: Outage;
  readonly #ended = new AbortController();
  readonly #end = (): void => void this.return();
  #source: AsyncIterableIterator<Received>;
  #hasStarted = false;

  constructor(cursor: Cursor<Received, Item>, retrier: Retrier, options: CommandOptions) {
    this.#cursor = cursor;
    this.#retrier = retrier;
    this.#options = options;
    this.#outage = new Outage(options);
    this.#source = cursor.open();
    if (options.signal?.aborted === true) this.#end();
    else options.signal?.addEventListener('abort', this.#end, { once: true });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @throws The last node's error if no node accepts the watch in time. */
  async next(): Promise<IteratorResult<Item>> {
    try {
      for (;;) {
        const { done, value } = await this.#receive();
        if (done === true) return await this.return();
        this.#hasStarted = true;
        this.#outage.end();
        const item = this.#cursor.advance(value);
        if (item !== null) return { done: false, value: item };
      }
    } catch (error) {
      await this.return();
      if (isClosed(error)) return END;
      throw error;
    }
  }

  async return(): Promise<IteratorResult<Item>> {
    this.#ended.abort();
    this.#options.signal?.removeEventListener('abort', this.#end);
    await this.#source.return?.();
    return END;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  /** Returns the next message of a node. Only the wait for a node to accept the watch is limited. */
  async #receive(): Promise<IteratorResult<Received>> {
    const { timeoutMs } = this.#options;
    const { signal } = this.#ended;
    // The default timeout does not limit the start, because a node may have to catch up first.
    let deadline = this.#hasStarted ? Infinity : performance.now() + (timeoutMs ?? Infinity);
    let failure: HyperSyncError | undefined;
    const late = (): Promise<never> => Promise.reject(failure ?? notAccepted());
    for (let retry = 0; !signal.aborted; retry++) {
      try {
        const received = this.#source.next();
        const isLimited = timeoutMs !== undefined && deadline < Infinity;
        return await (isLimited ? withDeadline(received, deadline - performance.now(), late) : received);
      } catch (error) {
        deadline = Math.min(deadline, performance.now() + (timeoutMs ?? this.#retrier.timeoutMs));
        if (performance.now() >= deadline || !this.#recovers(error)) throw error;
        this.#cursor.interrupt(error);
        this.#outage.noteFailure(error);
        failure = error;
        await this.#source.return?.();
        await pause(retryDelay(error, retry), signal);
        if (!signal.aborted) this.#source = this.#cursor.open();
      }
    }
    return END;
  }

  /** A watch also waits for room among the requests of its own client. */
  #recovers(error: unknown): error is HyperSyncError {
    return this.#retrier.recovers(error) || (isHyperSyncError(error) && error.code === codes.inFlightLimitReached);
  }
}

const notAccepted = (): HyperSyncError =>
  new HyperSyncError(codes.requestTimeout, 'No node accepted the watch in time.');

/** @file One writer whose changes go to many watches. */
import type { RoundTimer } from '../cluster/timing.ts';
import type { Change, StoreClient } from './store-client.ts';
import { forEachIndex, numbered, randomValue, requireEntry, uniquePrefix, type Workload } from './workload.ts';

const KEYS = 100;
/** Watches are opened in batches, because a server limits the connections that have not authenticated yet. */
const OPENED_AT_ONCE = 32;

/** A write on its way to the watches. */
interface Broadcast {
  readonly timer: RoundTimer;
  readonly began: number;
  /** The change that each watch has received, by the watch's index. */
  readonly received: Map<number, Change>;
  readonly delivered: PromiseWithResolvers<void>;
}

/**
 * A workload in which each operation is the delivery of one event to one watch, timed from the start of its write. The
 * next write starts once every watch has the event, so no backlog builds up and no server can batch the events of
 * several writes.
 */
export class FanOut implements Workload {
  readonly #prefix = uniquePrefix('watched');
  readonly #writer: StoreClient;
  readonly #watches: number;
  #current: Broadcast | undefined;
  #failure: unknown;
  #writes = 0;

  private constructor(writer: StoreClient, watches: number) {
    this.#writer = writer;
    this.#watches = watches;
  }

  /** @param receiver Returns the client of each watch. */
  static async open(writer: StoreClient, watches: number, receiver: () => StoreClient): Promise<FanOut> {
    const fanOut = new FanOut(writer, watches);
    await forEachIndex(watches, OPENED_AT_ONCE, (index) =>
      receiver().watch(fanOut.#prefix, {
        onChange: (change) => fanOut.#receive(index, change),
        onError: (error) => fanOut.#fail(error),
      }),
    );
    return fanOut;
  }

  async run(timer: RoundTimer): Promise<number> {
    const before = this.#writes;
    while (timer.isRunning) await this.#broadcast(timer);
    return this.#writes - before;
  }

  finish(): void {
    this.#throwFailure();
  }

  async #broadcast(timer: RoundTimer): Promise<void> {
    this.#throwFailure();
    const key = numbered(this.#prefix, this.#writes++ % KEYS);
    const value = randomValue();
    const received = new Map<number, Change>();
    const delivered = Promise.withResolvers<void>();
    this.#current = { timer, began: performance.now(), received, delivered };
    const [revision] = await Promise.all([this.#writer.put(key, value), delivered.promise]);
    const written = { key, value, revision };
    for (const change of received.values()) requireEntry('A watch', change, written);
  }

  #receive(index: number, change: Change): void {
    if (this.#current === undefined || this.#current.received.has(index))
      return this.#fail(new Error(`A watch had a surplus event for ${change.key} at revision ${change.revision}.`));
    const { timer, began, received, delivered } = this.#current;
    timer.record(began);
    received.set(index, change);
    if (received.size === this.#watches) delivered.resolve();
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.#current?.delivered.reject(error);
  }

  #throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }
}

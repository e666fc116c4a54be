import { MIN_PIECE_BYTES } from './answers/memory.ts';
import type { Exchange } from './exchange.ts';

/** The most that one watch sends at once from memory, and the size at which a turn ends. */
const MAX_TURN_BYTES = 128 * 1024;

/** A watch that may have something to send. Both methods are called within a turn of its stream. */
export interface Sendable {
  /** Sends events of up to `maxBytes` at once, and returns their size. Returns null if `sendNext` must be used. */
  sendSmall(maxBytes: number): number | null;
  sendNext(): Promise<void>;
}

/** Lets the watches of one stream send in order. The small responses of many watches share a turn, and leave together. */
export class WatchSender {
  readonly #exchange: Exchange;
  readonly #waiting = new Map<Sendable, PromiseWithResolvers<void>>();
  #isRunning = false;

  constructor(exchange: Exchange) {
    this.#exchange = exchange;
  }

  /** Resolves once the watch has had its turn or the call is over, and rejects with the watch's error. */
  send(watch: Sendable): Promise<void> {
    const sent = Promise.withResolvers<void>();
    this.#waiting.set(watch, sent);
    if (!this.#isRunning) void this.#run();
    return sent.promise;
  }

  async #run(): Promise<void> {
    const exchange = this.#exchange;
    this.#isRunning = true;
    while (this.#waiting.size > 0 && !exchange.isOver) await exchange.inTurn(() => this.#takeTurn());
    for (const { resolve } of this.#waiting.values()) resolve();
    this.#waiting.clear();
    this.#isRunning = false;
  }

  async #takeTurn(): Promise<void> {
    const { backend, memory } = this.#exchange;
    const bytes = await backend.node.store.pace(() => this.#sendSmall());
    if (bytes === null) return this.#sendFirst();
    if (bytes <= MIN_PIECE_BYTES) return;
    using _ = memory.countLongResponse();
    await this.#exchange.drained();
  }

  /** Sends as much as a piece of a long response. Returns its size, or null if the first watch needs a whole turn. */
  #sendSmall(): number | null {
    const maxBytes = Math.min(this.#exchange.memory.pieceBytes / 2, MAX_TURN_BYTES);
    let total: number | null = null;
    for (const [watch, { resolve, reject }] of this.#waiting) {
      try {
        const bytes = watch.sendSmall(maxBytes);
        if (bytes === null) break;
        total = (total ?? 0) + bytes;
        resolve();
      } catch (thrown) {
        total ??= 0;
        reject(thrown);
      }
      this.#waiting.delete(watch);
      if (total >= maxBytes) break;
    }
    return total;
  }

  async #sendFirst(): Promise<void> {
    const [first] = this.#waiting;
    if (first === undefined) return;
    const [watch, { resolve, reject }] = first;
    this.#waiting.delete(watch);
    await watch.sendNext().then(resolve, reject);
  }
}

import { MIN_PIECE_BYTES } from './answers/memory.ts';
import { MessageBatch } from './answers/message-batch.ts';
import type { Exchange } from './exchange.ts';

/** The most that one watch sends at once from memory, and the size at which a turn ends. */
const MAX_TURN_BYTES = 128 * 1024;
/**
 * The most watches in one turn. The limit keeps a turn short even if filters drop most events, so that few bytes add
 * up.
 */
const MAX_TURN_WATCHES = 512;

/** A watch that may have something to send. Both methods are called within a turn of its stream. */
export interface Sendable {
  /** Adds a response with events of up to `maxBytes`, if one is due. Returns false if `sendNext` must be used. */
  addSmall(batch: MessageBatch, maxBytes: number): boolean;
  sendNext(): Promise<void>;
}

/** Lets the watches of one stream send in order. The small responses of many watches share a turn and one write. */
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
    while (this.#waiting.size > 0 && !exchange.isOver)
      await exchange.inTurn(() => this.#takeTurn()).catch((thrown: unknown) => exchange.fail(thrown));
    for (const sent of this.#waiting.values()) sent.resolve();
    this.#waiting.clear();
    this.#isRunning = false;
  }

  async #takeTurn(): Promise<void> {
    const { backend, memory } = this.#exchange;
    const bytes = await backend.node.store.pace(() => this.#sendSmall());
    if (bytes === null) return this.#sendFirst();
    if (bytes <= MIN_PIECE_BYTES) return;
    using _ = memory.countLongResponse();
    await this.#exchange.untilNextPiece();
  }

  /**
   * Sends small responses of about the size of one piece. Returns their size, or null if the first watch needs a whole
   * turn for itself.
   */
  #sendSmall(): number | null {
    const maxBytes = Math.min(this.#exchange.memory.pieceBytes / 2, MAX_TURN_BYTES);
    const batch = new MessageBatch();
    let watches = 0;
    for (const [watch, sent] of this.#waiting) {
      try {
        if (!watch.addSmall(batch, maxBytes)) break;
        sent.resolve();
      } catch (thrown) {
        sent.reject(thrown);
      }
      this.#waiting.delete(watch);
      if (++watches === MAX_TURN_WATCHES || batch.bytes >= maxBytes) break;
    }
    batch.send(this.#exchange);
    return watches === 0 ? null : batch.bytes;
  }

  async #sendFirst(): Promise<void> {
    const [first] = this.#waiting;
    if (first === undefined) return;
    const [watch, sent] = first;
    this.#waiting.delete(watch);
    await watch.sendNext().then(sent.resolve, sent.reject);
  }
}

import { endOfTurn } from '@hypersync/base/event-loop';
import { Slice, type Work } from '@hypersync/state';

/**
 * Room beyond the limit, for decisions on the values that the mechanism has already accepted when the queue becomes
 * long.
 */
const IN_FLIGHT_BYTES = 16 * 1024 * 1024;
/** What an item costs beyond the reply that it keeps alive. */
const ITEM_BYTES = 1024;

interface Item {
  readonly work: Work;
  readonly bytes: number;
}

export interface DeliveryEvents {
  /** Called after each slice that did not run within `add`. */
  readonly progressed: () => void;
  readonly failed: (thrown: unknown) => void;
}

/**
 * Carries out the effects that depend on the application state, in order. What fits into one slice is done at once. The
 * rest continues in later turns of the event loop, and everything added meanwhile waits behind it.
 */
export class DeliveryQueue {
  readonly #events: DeliveryEvents;
  readonly #limit: number;
  #items: Item[] = [];
  #bytes = 0;
  #isStopped = false;
  /** Resolved when an item has finished or the queue has stopped. */
  #change: PromiseWithResolvers<void> | null = null;

  constructor(events: DeliveryEvents, limit: number) {
    this.#limit = limit;
    this.#events = events;
  }

  get isEmpty(): boolean {
    return this.#items.length === 0;
  }

  /** Whether the mechanism should get no further values. */
  get isLong(): boolean {
    return this.#bytes > this.#limit;
  }

  /** Whether the mechanism should pause. */
  get isFull(): boolean {
    return this.#bytes > this.#limit + IN_FLIGHT_BYTES;
  }

  /**
   * @param bytes The memory that the work keeps alive.
   * @throws What the work throws in its first slice. Later errors go to `failed`.
   */
  add(work: Work, bytes: number): void {
    if (this.#isStopped) return;
    this.#bytes += bytes + ITEM_BYTES;
    if (this.#items.push({ work, bytes }) > 1) return;
    const pause = this.#runSlice();
    if (pause !== null) this.#continueAfter(pause).catch(this.#events.failed);
  }

  /** Resolves when the queue is no longer full. */
  async untilNotFull(): Promise<void> {
    while (this.isFull) await this.#nextChange();
  }

  /** Resolves when everything that has been added so far is done or abandoned. */
  async untilDone(): Promise<void> {
    const last = this.#items.at(-1);
    if (last === undefined) return;
    while (this.#items.includes(last)) await this.#nextChange();
  }

  /** Abandons all work where it has paused. */
  stop(): void {
    this.#isStopped = true;
    this.#items = [];
    this.#bytes = 0;
    this.#changed();
  }

  async #continueAfter(first: Promise<void>): Promise<void> {
    for (let pause: Promise<void> | null = first; pause !== null;) {
      await pause;
      if (this.isEmpty) return;
      pause = this.#runSlice();
      this.#events.progressed();
    }
  }

  /** Returns what to wait for before the next slice, or null if nothing is left. */
  #runSlice(): Promise<void> | null {
    const slice = new Slice();
    for (let item = this.#items[0]; item !== undefined; item = this.#items[0]) {
      const step = item.work.next();
      if (step.done === true) this.#remove(item);
      else if (step.value !== undefined) return step.value;
      if (!this.isEmpty && !slice.allowsMore()) return endOfTurn();
    }
    return null;
  }

  #remove(item: Item): void {
    // The work itself may have stopped the queue.
    if (this.#items.shift() === item) this.#bytes -= item.bytes + ITEM_BYTES;
    this.#changed();
  }

  #nextChange(): Promise<void> {
    return (this.#change ??= Promise.withResolvers<void>()).promise;
  }

  #changed(): void {
    this.#change?.resolve();
    this.#change = null;
  }
}

import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers';

/** For how long one turn of the event loop may start requests. A heartbeat's round trip takes several turns. */
const SLICE_MS = 25;

/**
 * Spreads a burst of requests over turns of the event loop, in the order of their arrival. Thousands of small requests
 * fit into memory, and starting them all in one turn would hold up the node's heartbeats.
 */
export class RequestPacer {
  readonly #waiting = new Set<() => void>();
  /** Null until this turn has started a request. */
  #sliceEndsAt: number | null = null;

  /** Returns null if a request may start now, or else what to wait for. */
  admit(): Promise<void> | null {
    if (this.#waiting.size === 0 && this.#tryStart()) return null;
    return new Promise((resolve) => this.#waiting.add(resolve));
  }

  /** Returns whether this turn has time for a request. The first one opens its slice. */
  #tryStart(): boolean {
    if (this.#sliceEndsAt !== null) return performance.now() < this.#sliceEndsAt;
    this.#sliceEndsAt = performance.now() + SLICE_MS;
    setImmediate(this.#nextTurn);
    return true;
  }

  readonly #nextTurn = (): void => {
    this.#sliceEndsAt = null;
    this.#startNext();
  };

  readonly #startNext = (): void => {
    const [start] = this.#waiting;
    if (start === undefined || !this.#tryStart()) return;
    this.#waiting.delete(start);
    start();
    // The request does its work in microtasks. A tick that one of them schedules runs after them all.
    queueMicrotask(() => process.nextTick(this.#startNext));
  };
}

import { backoffDelay, type Backoff } from '@hypersync/base/backoff';

const BACKOFF: Backoff = { firstMs: 100, maxMs: 60_000 };

/**
 * Schedules retries with exponential backoff, from 100 ms up to 60 s. The delay resets after 60 s without a failure.
 */
export class RestartBackoff {
  #retry = 0;
  #failedAt = -Infinity;
  #timer: NodeJS.Timeout | null = null;
  #pending: (() => Promise<void>) | null = null;

  schedule(start: () => Promise<void>): void {
    const now = performance.now();
    this.#retry = now - this.#failedAt < BACKOFF.maxMs ? this.#retry + 1 : 0;
    this.#failedAt = now;
    this.#pending = start;
    const run = (): void => {
      if (this.#pending === start) this.#pending = null;
      void start();
    };
    this.#timer = setTimeout(run, backoffDelay(BACKOFF, this.#retry));
  }

  /** Forgets the earlier failures, and shortens the wait of a pending retry accordingly. */
  reset(): void {
    const pending = this.#pending;
    this.#failedAt = -Infinity;
    if (pending === null) return;
    this.stop();
    this.schedule(pending);
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
  }
}

import { backoffDelay, type Backoff } from '@hypersync/base/backoff';

const BACKOFF: Backoff = { firstMs: 100, maxMs: 60_000 };

/**
 * Schedules retries with exponential backoff, from 100 ms up to 60 s. The delay resets after 60 s without a failure.
 */
export class RestartBackoff {
  #retry = 0;
  #failedAt = -Infinity;
  #timer: NodeJS.Timeout | null = null;

  schedule(start: () => Promise<void>): void {
    const now = performance.now();
    this.#retry = now - this.#failedAt < BACKOFF.maxMs ? this.#retry + 1 : 0;
    this.#failedAt = now;
    this.#timer = setTimeout(() => void start(), backoffDelay(BACKOFF, this.#retry));
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
  }
}

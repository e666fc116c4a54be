const FIRST_MS = 100;
const MAX_MS = 60_000;

/**
 * Schedules retries with exponential backoff, from 100 ms up to 60 s. The delay resets after 60 s without a failure.
 */
export class RestartBackoff {
  #waitMs = FIRST_MS;
  #failedAt = -Infinity;
  #timer: NodeJS.Timeout | null = null;

  schedule(start: () => Promise<void>): void {
    const now = performance.now();
    this.#waitMs = now - this.#failedAt < MAX_MS ? Math.min(2 * this.#waitMs, MAX_MS) : FIRST_MS;
    this.#failedAt = now;
    this.#timer = setTimeout(() => void start(), this.#waitMs);
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
  }
}

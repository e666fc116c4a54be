/**
 * Measures for how long a lane's messages have waited for this process instead of the link. A write can take a whole
 * turn of the event loop, so a busy process spreads its frames out as a slow link would. Idle time does not count,
 * because a write then waits for room in the socket.
 */
export class WriteTimer {
  #past = 0;
  #startedAt: number | null = null;

  /** The sum so far, in microseconds. */
  get elapsed(): number {
    return this.#startedAt === null ? this.#past : this.#past + activeMicros() - this.#startedAt;
  }

  /** Call when a frame is written and more is queued. */
  start(): void {
    this.#startedAt ??= activeMicros();
  }

  /** Call when the stream can take the next frame. */
  stop(): void {
    this.#past = this.elapsed;
    this.#startedAt = null;
  }
}

function activeMicros(): number {
  return 1000 * performance.eventLoopUtilization().active;
}

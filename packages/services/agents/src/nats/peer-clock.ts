/** How much the rates of two monotonic clocks may differ. NTP slews each by at most half of this. */
const MAX_DRIFT = 0.001;
/** The share of a request's remaining time by which its deadline may come early. */
const TOLERANCE = 0.05;

/**
 * Translates deadlines to the monotonic clock of another gateway, which each of its acknowledgments shows. A duration
 * would not do, because the receiver cannot tell how long a batch has waited, such as while its process was blocked.
 * A translated deadline is never late. It is early by at most the round trip of the reading, and the drift since.
 */
export class PeerClock {
  #reading: number | null = null;
  #readAt = 0;
  #roundTripMs = Infinity;

  /** Records what the peer's clock showed between two local times. A gateway of 0.5.0 shows nothing. */
  record(reading: number | null, sentAt: number, receivedAt: number): void {
    if (receivedAt - sentAt > this.#errorAt(receivedAt)) return;
    this.#reading = reading;
    this.#readAt = receivedAt;
    this.#roundTripMs = receivedAt - sentAt;
  }

  /** Whether the clock is known well enough for a deadline. */
  isKnownFor(deadline: number, now: number): boolean {
    return this.#errorAt(now) <= TOLERANCE * (deadline - now);
  }

  translate(deadline: number): number | undefined {
    return this.#reading === null ? undefined : this.#reading + (deadline - this.#readAt) * (1 - MAX_DRIFT);
  }

  #errorAt(now: number): number {
    return this.#roundTripMs + 2 * MAX_DRIFT * (now - this.#readAt);
  }
}

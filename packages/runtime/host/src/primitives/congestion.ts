import type { NodeId } from '@hypersync/interface';

/**
 * How long congestion counts as active after it has ended. This covers the gap between one hop of a write and the next.
 */
const LINGER_MS = 1000;
/** The most that congestion adds to one timeout. */
const MAX_EXTENSION_MS = 300_000;

/** Tracks whether messages between members are waiting on a link that is slow but moves. */
export class Congestion {
  #since: number | null = null;
  #endedAt = Number.NEGATIVE_INFINITY;
  #pastMs = 0;

  /** Takes the transport's report. */
  update(members: readonly NodeId[]): void {
    if (members.length > 0) this.#since ??= performance.now();
    else if (this.#since !== null) {
      this.#pastMs = this.totalMs;
      this.#since = null;
      this.#endedAt = performance.now();
    }
  }

  /** Whether some link is congested, or was a moment ago. */
  get isActive(): boolean {
    return this.#since !== null || performance.now() - this.#endedAt < LINGER_MS;
  }

  /** For how long some link has been congested since the node started. */
  get totalMs(): number {
    return this.#since === null ? this.#pastMs : this.#pastMs + performance.now() - this.#since;
  }

  /** Returns the time to add to a timeout that began when `totalMs` had the given value. */
  extensionSince(totalMs: number): number {
    return Math.min(MAX_EXTENSION_MS, this.totalMs - totalMs);
  }
}

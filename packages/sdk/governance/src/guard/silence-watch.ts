import type { Micros, NodeId } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';

/**
 * Tracks deadlines for expected messages. Only explicit expectations count, so peers in an idle cluster are not
 * suspected.
 */
export class SilenceWatch {
  readonly #timeout: Micros;
  readonly #deadlines = new Map<NodeId, Micros>();

  constructor(timeout: Micros) {
    this.#timeout = timeout;
  }

  /** Starts a deadline for a peer. An existing deadline is not extended. */
  expect(now: Micros, peer: NodeId): void {
    if (!this.#deadlines.has(peer)) this.#deadlines.set(peer, now + this.#timeout);
  }

  heard(peer: NodeId): void {
    this.#deadlines.delete(peer);
  }

  nextDeadline(): Micros | null {
    let earliest: Micros | null = null;
    for (const due of this.#deadlines.values()) if (earliest === null || due < earliest) earliest = due;
    return earliest;
  }

  /** Returns the overdue peers, sorted by ID, and clears their deadlines. */
  takeOverdue(now: Micros): NodeId[] {
    const late = [...this.#deadlines].filter(([, due]) => due <= now).map(([peer]) => peer);
    for (const peer of late) this.#deadlines.delete(peer);
    return late.sort();
  }

  clear(): void {
    this.#deadlines.clear();
  }

  clone(): SilenceWatch {
    const copy = new SilenceWatch(this.#timeout);
    for (const [peer, due] of this.#deadlines) copy.#deadlines.set(peer, due);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data(new Map(this.#deadlines));
  }
}

import type { Micros, NodeId } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';

/**
 * Tracks deadlines for expected messages. Only explicit expectations count, so peers in an idle cluster are not
 * suspected.
 */
export class SilenceWatch {
  readonly #patience: Micros;
  readonly #owed = new Map<NodeId, Micros>();

  constructor(patience: Micros) {
    this.#patience = patience;
  }

  /** Starts a deadline for a peer. An existing deadline is not extended. */
  expect(now: Micros, peer: NodeId): void {
    if (!this.#owed.has(peer)) this.#owed.set(peer, now + this.#patience);
  }

  heard(peer: NodeId): void {
    this.#owed.delete(peer);
  }

  nextDeadline(): Micros | null {
    let earliest: Micros | null = null;
    for (const due of this.#owed.values()) if (earliest === null || due < earliest) earliest = due;
    return earliest;
  }

  /** Returns the overdue peers, sorted by ID, and clears their deadlines. */
  due(now: Micros): NodeId[] {
    const late = [...this.#owed].filter(([, due]) => due <= now).map(([peer]) => peer);
    for (const peer of late) this.#owed.delete(peer);
    return late.sort();
  }

  clear(): void {
    this.#owed.clear();
  }

  clone(): SilenceWatch {
    const copy = new SilenceWatch(this.#patience);
    for (const [peer, due] of this.#owed) copy.#owed.set(peer, due);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data(new Map(this.#owed));
  }
}

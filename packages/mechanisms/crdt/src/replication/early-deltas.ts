import { type StateWriter, covers } from '@hypersync/consensus-kit';
import { encodeDelta, writeDelta, type Delta } from '../delta.ts';
import type { ReplicaState } from '../replica-state.ts';

/** Maximum total size of the buffered deltas. */
const MAX_BYTES = 16 * 1024 * 1024;

interface Early {
  readonly delta: Delta;
  readonly bytes: number;
}

/** A bounded buffer for deltas that arrive before their base, because reordering is far more common than loss. */
export class EarlyDeltas {
  readonly #max: number;
  #held: readonly Early[] = [];
  #dropped = 0;

  constructor(max: number) {
    this.#max = max;
  }

  get count(): number {
    return this.#held.length;
  }

  /** Number of deltas that did not fit in the buffer. Repair resends them. */
  get dropped(): number {
    return this.#dropped;
  }

  hold(delta: Delta): void {
    const bytes = encodeDelta(delta).length;
    const held = this.#held.reduce((sum, early) => sum + early.bytes, 0);
    if (this.#held.length >= this.#max || held + bytes > MAX_BYTES) this.#dropped++;
    else this.#held = [...this.#held, { delta, bytes }];
  }

  /** Removes and returns a delta that can be joined now, if any. Discards deltas that the state already covers. */
  takeReady(state: ReplicaState): Delta | null {
    this.#held = this.#held.filter(({ delta }) => !covers(state.vector, delta.upTo));
    const ready = this.#held.find(({ delta }) => state.accepts(delta));
    if (ready === undefined) return null;
    this.#held = this.#held.filter((early) => early !== ready);
    return ready.delta;
  }

  clone(): EarlyDeltas {
    const copy = new EarlyDeltas(this.#max);
    copy.#held = this.#held;
    copy.#dropped = this.#dropped;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.varint(this.#dropped).list(this.#held, (writer, { delta }) => writeDelta(writer, delta));
  }
}

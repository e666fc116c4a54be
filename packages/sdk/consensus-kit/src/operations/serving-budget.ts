import type { Micros, NodeId } from '@hypersync/interface';
import type { EffectsBuilder } from '../effects-builder.ts';
import type { StateWriter } from '../state-writer.ts';

interface Window {
  readonly since: Micros;
  readonly bytes: number;
}

/** Limits the bytes served to each peer per time window, to prevent amplification attacks with small requests. */
export class ServingBudget {
  readonly #window: Micros;
  readonly #maxBytes: number;
  readonly #spent = new Map<NodeId, Window>();

  constructor(window: Micros, maxBytes: number) {
    this.#window = window;
    this.#maxBytes = maxBytes;
  }

  /** Whether the peer has used up its budget. Check this before building an expensive response. */
  isSpent(peer: NodeId, now: Micros): boolean {
    return this.#current(peer, now).bytes >= this.#maxBytes;
  }

  /**
   * Builds a response with `make` and sends it if the budget allows. If the budget is used up, `make` is not called.
   */
  answer(fx: Pick<EffectsBuilder, 'send'>, peer: NodeId, now: Micros, make: () => Uint8Array): void {
    if (this.isSpent(peer, now)) return;
    const bytes = make();
    if (this.spend(peer, bytes.length, now)) fx.send(peer, bytes, { lane: 'bulk' });
  }

  /**
   * Charges bytes to a peer. Returns false if they exceed its budget, and then blocks the peer for the rest of the
   * window. The first response in a window is always allowed.
   */
  spend(peer: NodeId, bytes: number, now: Micros): boolean {
    const { since, bytes: before } = this.#current(peer, now);
    const fits = before === 0 || before + bytes <= this.#maxBytes;
    this.#spent.set(peer, { since, bytes: fits ? before + bytes : this.#maxBytes });
    return fits;
  }

  #current(peer: NodeId, now: Micros): Window {
    const window = this.#spent.get(peer);
    return window !== undefined && now - window.since < this.#window ? window : { since: now, bytes: 0 };
  }

  clone(): ServingBudget {
    const copy = new ServingBudget(this.#window, this.#maxBytes);
    for (const [peer, window] of this.#spent) copy.#spent.set(peer, window);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#spent, (writer, { since, bytes }) => void writer.data([since, bytes]));
  }
}

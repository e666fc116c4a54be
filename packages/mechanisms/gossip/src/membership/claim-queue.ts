import type { StateWriter } from '@hypersync/consensus-kit';
import { CLAIM_BYTES, type Claim } from './swim-view.ts';

interface Queued {
  readonly claim: Claim;
  readonly transmits: number;
}

/**
 * Membership updates waiting to be piggybacked on outgoing messages (SWIM, section 4.1). Holds the newest claim per
 * member, sends the least-transmitted claims first and drops a claim at its retransmission limit.
 */
export class ClaimQueue {
  readonly #limit: number;
  #queued = new Map<number, Queued>();

  constructor(limit: number) {
    this.#limit = limit;
  }

  get size(): number {
    return this.#queued.size;
  }

  push(claim: Claim): void {
    this.#queued.set(claim.member, { claim, transmits: 0 });
  }

  /** Returns the claims that fit in `budget` bytes and counts one transmission for each. */
  take(budget: number): readonly Claim[] {
    const most = Math.floor(budget / CLAIM_BYTES);
    const first = [...this.#queued.values()]
      .sort((a, b) => a.transmits - b.transmits || a.claim.member - b.claim.member)
      .slice(0, Math.max(0, most));
    for (const { claim, transmits } of first) {
      if (transmits + 1 >= this.#limit) this.#queued.delete(claim.member);
      else this.#queued.set(claim.member, { claim, transmits: transmits + 1 });
    }
    return first.map(({ claim }) => claim);
  }

  clone(): ClaimQueue {
    const copy = new ClaimQueue(this.#limit);
    copy.#queued = new Map(this.#queued);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#queued, (writer, { claim, transmits }) => writer.data([transmits, { ...claim }]));
  }
}

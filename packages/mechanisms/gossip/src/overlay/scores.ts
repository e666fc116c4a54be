import type { StateWriter } from '@hypersync/consensus-kit';

/** Counters are kept in hundredths, so that decay needs only integers. */
const ONE = 100;
const MAX_FIRST = 100 * ONE;
const MAX_FAULTS = 1_000 * ONE;

/** Score below which a peer's advertisements are ignored (GossipSub's gossip threshold). */
export const GOSSIP_THRESHOLD = -100;

/**
 * Peer scores, after GossipSub v1.1 (Vyzovitis et al. 2020, section 5). Each first delivery of a rumour adds 1, up to
 * 100. Faults (malformed messages, broken promises, grafting during backoff) subtract ten times the square of their
 * count. Both counters decay by a tenth per heartbeat. Scores only select relays; they affect neither membership nor
 * which rumours are accepted.
 */
export class Scores {
  #first: number[];
  #faults: number[];

  constructor(members: number) {
    this.#first = Array.from({ length: members }, () => 0);
    this.#faults = Array.from({ length: members }, () => 0);
  }

  of(member: number): number {
    const faults = Math.floor(this.#faults[member]! / ONE);
    return Math.floor(this.#first[member]! / ONE) - 10 * faults * faults;
  }

  delivered(member: number): void {
    this.#first[member] = Math.min(MAX_FIRST, this.#first[member]! + ONE);
  }

  misbehaved(member: number): void {
    this.#faults[member] = Math.min(MAX_FAULTS, this.#faults[member]! + ONE);
  }

  decay(): void {
    for (const counters of [this.#first, this.#faults]) {
      for (const [i, value] of counters.entries()) if (value > 0) counters[i] = value - Math.ceil(value / 10);
    }
  }

  clone(): Scores {
    const copy = new Scores(0);
    copy.#first = [...this.#first];
    copy.#faults = [...this.#faults];
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#first, this.#faults]);
  }
}

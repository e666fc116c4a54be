import type { Prng } from '../prng.ts';
import type { StateWriter } from '../state-writer.ts';

/** Unanswered digests after which a peer that is behind counts as absent. */
const PATIENCE = 4;

/** Chooses the peers of each anti-entropy round, so that absent members do not take the turns of the others. */
export class DigestTargets {
  readonly #peers: readonly number[];
  #unanswered = new Map<number, number>();

  constructor(peers: readonly number[]) {
    this.#peers = peers;
  }

  heard(peer: number): void {
    this.#unanswered.delete(peer);
  }

  /** Starts a round. Returns one present peer, preferably one that is `lagging`, and one absent peer. */
  takeRound(lagging: readonly number[], prng: Prng): readonly number[] {
    const absent = lagging.filter((peer) => this.#unanswered.get(peer) === PATIENCE);
    const present = this.#peers.filter((peer) => !absent.includes(peer));
    const behind = present.filter((peer) => lagging.includes(peer));
    const groups = [behind.length > 0 ? behind : present, absent];
    const targets = groups.filter((group) => group.length > 0).map((group) => prng.pick(group));
    for (const peer of targets) {
      if (behind.includes(peer)) this.#unanswered.set(peer, (this.#unanswered.get(peer) ?? 0) + 1);
    }
    return targets;
  }

  clone(): DigestTargets {
    const copy = new DigestTargets(this.#peers);
    copy.#unanswered = new Map(this.#unanswered);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data(this.#unanswered);
  }
}

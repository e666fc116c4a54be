import type { Micros } from '@hypersync/interface';
import type { StateWriter } from '../state-writer.ts';

interface Claim {
  readonly last: number;
  readonly oldest: number;
  readonly frozen: boolean;
  readonly resting: boolean;
}

const NOTHING: Claim = { last: 0, oldest: 1, frozen: false, resting: false };

/**
 * The progress that each peer last reported. Up to f peers may be Byzantine, so a claim that affects safety needs f + 1
 * of them.
 */
export class PeerClaims {
  readonly #f: number;
  readonly #self: number;
  readonly #claims: Claim[];
  /** When each peer was last sent a status in reply to its own. */
  readonly #lastReply: Micros[];

  constructor(members: number, f: number, self: number) {
    this.#f = f;
    this.#self = self;
    this.#claims = Array.from({ length: members }, () => NOTHING);
    this.#lastReply = Array.from({ length: members }, () => Number.NEGATIVE_INFINITY);
  }

  learn(member: number, claim: Claim): void {
    this.#claims[member] = claim;
  }

  last(member: number): number {
    return this.#claims[member]!.last;
  }

  /** The (f + 1)th largest round that peers report as finished. At least one correct member has finished it. */
  get provenLast(): number {
    const claimed = this.#claims.filter((_, member) => member !== this.#self).map(({ last }) => last);
    return claimed.sort((a, b) => b - a)[this.#f] ?? 0;
  }

  /** The highest `oldest` round that any peer reports. That peer claims to have discarded all earlier agreements. */
  get oldest(): number {
    return Math.max(...this.#claims.map(({ oldest }) => oldest));
  }

  /** The number of peers that are frozen, idle and not beyond agreement `last`. */
  countIdlePeers(last: number): number {
    return this.#claims.filter(
      (claim, member) => member !== this.#self && claim.frozen && claim.resting && claim.last <= last,
    ).length;
  }

  /** Whether every peer reports that it has finished `round`. */
  allFinished(round: number): boolean {
    return this.#claims.every(({ last }, member) => member === this.#self || last >= round);
  }

  /** Rate-limits status replies. Returns true at most once per `window` for each member. */
  tryReserveReply(member: number, now: Micros, window: Micros): boolean {
    if (now - this.#lastReply[member]! < window) return false;
    this.#lastReply[member] = now;
    return true;
  }

  clone(): PeerClaims {
    const copy = new PeerClaims(this.#claims.length, this.#f, this.#self);
    for (const [i, claim] of this.#claims.entries()) copy.#claims[i] = claim;
    for (const [i, time] of this.#lastReply.entries()) copy.#lastReply[i] = time;
    return copy;
  }

  writeTo(state: StateWriter): void {
    for (const { last, oldest, frozen, resting } of this.#claims) state.data([last, oldest, frozen, resting]);
    state.data(this.#lastReply);
  }
}

import {
  AntiEntropyTimer,
  type EpochEnd,
  type FrontierCut,
  type Prng,
  type StateWriter,
} from '@hypersync/consensus-kit';
import { covers, equalVectors } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import type { GossipConfig } from './config.ts';
import type { Membership } from './membership/membership.ts';
import type { RumourStore } from './store/rumour-store.ts';
import type { Outgoing, Body } from './wire.ts';

export type Digest = Extract<Body, { type: 'digest' }>;

/**
 * Push-pull anti-entropy (Demers et al. 1987, section 1.3): two members exchange digests and send each other the
 * missing rumours. This alone guarantees delivery; the overlay only makes it faster.
 */
export class PushPull {
  readonly #self: number;
  readonly #config: GossipConfig;
  #timer: AntiEntropyTimer;

  constructor(now: Micros, self: number, config: GossipConfig) {
    this.#self = self;
    this.#config = config;
    this.#timer = new AntiEntropyTimer(now, config);
  }

  /** Starts or cancels the gap repair timer after a message from `sender`. */
  heard(now: Micros, sender: number, hasGaps: boolean): void {
    if (hasGaps) this.#timer.gapSeen(now, sender);
    else this.#timer.gapClosed();
  }

  /** Builds a digest. If `answered` is true, the receiver sends no digest in return. */
  digest(to: number, store: RumourStore, cut: FrontierCut, { answered }: Pick<Digest, 'answered'>): Outgoing {
    const { matrix, beyond, evicted } = store;
    return { to, body: { type: 'digest', matrix, beyond, cut, answered, ...(evicted !== null && { evicted }) } };
  }

  /** Returns the replies to a digest. The caller must have merged the digest already. */
  answer(
    to: number,
    { matrix, beyond, cut, answered }: Digest,
    store: RumourStore,
    own: FrontierCut,
  ): readonly Outgoing[] {
    const outgoing: Outgoing[] = [];
    const theirs = matrix[to]!;
    const { frontier } = store;
    const { rumours: lacking, complete } = store.missing(theirs, beyond, this.#config.maxBatchBytes);
    const rumours = lacking.filter(({ signature }) => !this.#config.signs || signature !== undefined);
    const gaps = store.gapsAfter(theirs);
    const body = { type: 'gossip', frontier, rumours, also: [], more: !complete } as const;
    if (gaps.length > 0) outgoing.push({ to, lane: 'bulk', body: { ...body, gaps, more: true } });
    else if (rumours.length > 0) outgoing.push({ to, lane: 'bulk', body });
    const isPeerStale = !equalVectors(matrix[this.#self]!, frontier) || own.isAheadOf(cut);
    if (!answered && (isPeerStale || !covers(frontier, theirs)))
      outgoing.push(this.digest(to, store, own, { answered: true }));
    return outgoing;
  }

  /** Returns the digests that are due: one to repair a gap, and a periodic one, preferably to a lagging member. */
  tick(
    now: Micros,
    peers: readonly number[],
    store: RumourStore,
    end: EpochEnd<'convergent'>,
    membership: Membership,
    prng: Prng,
  ): readonly Outgoing[] {
    const outgoing: Outgoing[] = [];
    if (now >= this.#timer.deadline) {
      const asked = this.#timer.gapDue(now, prng.pick(peers), prng);
      if (asked !== null) outgoing.push(this.digest(asked, store, end.cut, { answered: true }));
    }
    const isEnding = end.frozen && !end.sealed;
    const mayLack = (k: number): boolean => isEnding || !store.isUpToDate(k);
    if (!this.#timer.digestDue(now, peers.some(mayLack), prng)) return outgoing;
    const lagging = peers.filter(mayLack);
    const partner = membership.partner(lagging.length > 0 ? lagging : peers, prng);
    return [...outgoing, this.digest(partner, store, end.cut, { answered: false })];
  }

  get deadline(): Micros {
    return this.#timer.deadline;
  }

  clone(): PushPull {
    const copy = new PushPull(0, this.#self, this.#config);
    copy.#timer = this.#timer.clone();
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.#timer.writeTo(state);
  }
}

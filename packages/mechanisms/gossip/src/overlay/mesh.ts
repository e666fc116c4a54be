import type { Prng, StateWriter } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';

/** The target, minimum and maximum number of links, and the backoff after a prune. */
export interface MeshLimits {
  readonly degree: number;
  readonly low: number;
  readonly high: number;
  readonly backoff: Micros;
}

/** Liveness and score of peers, as the mesh needs them. */
export interface PeerInfo {
  /** Whether the member is alive in the local view. */
  readonly isAlive: (member: number) => boolean;
  readonly score: (member: number) => number;
}

/** The links that one heartbeat has added and removed. */
export interface Change {
  readonly grafted: readonly number[];
  readonly pruned: readonly number[];
}

/** Number of top-scoring links kept when the mesh is pruned (GossipSub's D_score). The rest are chosen at random. */
const KEPT_BY_SCORE = 4;

/**
 * The links along which rumours are pushed eagerly: the mesh of GossipSub v1.1 (Vyzovitis et al. 2020). Each member
 * keeps between `low` and `high` links. A pruned link cannot be grafted again during the backoff period.
 */
export class Mesh {
  readonly #peers: readonly number[];
  readonly #limits: MeshLimits;
  #links: readonly number[] = [];
  #backoff = new Map<number, Micros>();

  constructor(peers: readonly number[], limits: MeshLimits) {
    this.#peers = peers;
    this.#limits = limits;
  }

  /** The linked peers, in ascending order. */
  get links(): readonly number[] {
    return this.#links;
  }

  has(member: number): boolean {
    return this.#links.includes(member);
  }

  /** Handles a GRAFT. Returns false if the link is refused. */
  grafted(now: Micros, peer: number, peerInfo: PeerInfo): boolean {
    if (this.has(peer)) return true;
    if (this.isBackingOff(now, peer) || peerInfo.score(peer) < 0 || this.#links.length >= this.#limits.high) {
      this.#backOff(now, peer, this.#limits.backoff);
      return false;
    }
    this.#add([peer]);
    return true;
  }

  /** Handles a PRUNE: removes the link and backs off for the requested time, up to the configured backoff. */
  pruned(now: Micros, peer: number, backoff: Micros): void {
    this.#remove([peer]);
    this.#backOff(now, peer, Math.min(backoff, this.#limits.backoff));
  }

  isBackingOff(now: Micros, peer: number): boolean {
    return now < (this.#backoff.get(peer) ?? 0);
  }

  #backOff(now: Micros, peer: number, backoff: Micros): void {
    this.#backoff.set(peer, Math.max(this.#backoff.get(peer) ?? 0, now + backoff));
  }

  /** Heartbeat maintenance: drops dead and negatively scored peers, then grafts or prunes to stay within the limits. */
  maintain(now: Micros, peerInfo: PeerInfo, prng: Prng): Change {
    for (const [peer, until] of this.#backoff) if (now >= until) this.#backoff.delete(peer);
    this.#remove(this.#links.filter((peer) => !peerInfo.isAlive(peer)));
    const pruned = this.#links.filter((peer) => peerInfo.score(peer) < 0);
    const { degree, low, high } = this.#limits;
    const good = this.#links.filter((peer) => peerInfo.score(peer) >= 0);
    if (good.length > high) {
      const best = prng.shuffle(good).sort((a, b) => peerInfo.score(b) - peerInfo.score(a));
      const kept = Math.min(KEPT_BY_SCORE, degree);
      pruned.push(...prng.shuffle(best.slice(kept)).slice(degree - kept));
    }
    this.#remove(pruned);
    for (const peer of pruned) this.#backOff(now, peer, this.#limits.backoff);
    if (this.#links.length >= low) return { grafted: [], pruned };
    const usable = this.#peers.filter(
      (peer) => peerInfo.isAlive(peer) && peerInfo.score(peer) >= 0 && !this.has(peer) && !this.isBackingOff(now, peer),
    );
    const grafted = prng.sample(usable, degree - this.#links.length);
    this.#add(grafted);
    return { grafted, pruned };
  }

  #add(peers: readonly number[]): void {
    this.#links = [...this.#links, ...peers].sort((a, b) => a - b);
  }

  #remove(peers: readonly number[]): void {
    if (peers.length > 0) this.#links = this.#links.filter((link) => !peers.includes(link));
  }

  clone(): Mesh {
    const copy = new Mesh(this.#peers, this.#limits);
    copy.#links = this.#links;
    copy.#backoff = new Map(this.#backoff);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#links, this.#backoff]);
  }
}

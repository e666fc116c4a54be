import { type Prng, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import type { GossipConfig } from '../config.ts';
import { messageCost, rumourBytes, type Rumour } from '../rumour.ts';
import type { RumourStore, Span } from '../store/rumour-store.ts';
import type { Outgoing, Body } from '../wire.ts';
import { LazyPush } from './lazy-push.ts';
import { Mesh, type PeerInfo } from './mesh.ts';
import { PushQueues } from './push-queues.ts';
import { GOSSIP_THRESHOLD, Scores } from './scores.ts';

const MICROS_PER_MS = 1_000;
export type OverlayBody = Extract<Body, { type: 'graft' | 'prune' | 'have' | 'want' }>;

/**
 * The GossipSub v1.1 overlay: eager push along the mesh, and lazy advertisements to other peers on each heartbeat. It
 * is best effort, and any queue may overflow, because push-pull repairs what it misses.
 */
export class Overlay {
  readonly #config: GossipConfig;
  readonly #peers: readonly number[];
  #mesh: Mesh;
  #queues = new PushQueues();
  #lazy: LazyPush;
  #scores: Scores;
  #nextBeat: Micros;
  /** Bytes sent to each peer in reply to IWANT since the last heartbeat. */
  #served = new Map<number, number>();

  constructor(now: Micros, peers: readonly number[], config: GossipConfig) {
    this.#config = config;
    this.#peers = peers;
    this.#mesh = new Mesh(peers, {
      degree: config.meshDegree,
      low: config.meshLow,
      high: config.meshHigh,
      backoff: config.pruneBackoffMs * MICROS_PER_MS,
    });
    this.#lazy = new LazyPush(config.heartbeatMs * MICROS_PER_MS);
    this.#scores = new Scores(Math.max(peers.length, ...peers) + 1);
    this.#nextBeat = now;
  }

  get links(): readonly number[] {
    return this.#mesh.links;
  }

  /** Rumours waiting to be pushed. */
  get queued(): number {
    return this.#queues.size;
  }

  get detail(): Readonly<Record<string, number>> {
    return {
      links: this.#mesh.links.length,
      queued: this.#queues.size,
      dropped: this.#queues.dropped,
      promised: this.#lazy.promises,
    };
  }

  misbehaved(member: number): void {
    this.#scores.misbehaved(member);
  }

  #peerInfo(isAlive: (member: number) => boolean): PeerInfo {
    return { isAlive, score: (member) => this.#scores.of(member) };
  }

  /**
   * Queues a new rumour for the mesh links, except for `holders` (the sender, followed by its other recipients). A
   * member without links picks random peers instead (GossipSub's fan-out). Also records the rumour for advertising,
   * and credits the sender with a first delivery. `holders` is empty for a local rumour.
   */
  spread(rumour: Rumour, holders: readonly number[], isAlive: (member: number) => boolean, prng: Prng): void {
    const [sender] = holders;
    if (sender !== undefined) this.#scores.delivered(sender);
    this.#lazy.arrived(rumour);
    const { links } = this.#mesh;
    const targets = links.length > 0 ? links : prng.sample(this.#peers.filter(isAlive), this.#config.meshDegree);
    for (const peer of targets) {
      if (peer !== rumour.origin && !holders.includes(peer)) this.#queues.push(peer, rumour);
    }
  }

  /** Cancels a queued push, because `member` already has the rumour. */
  seenAt(rumour: Rumour, member: number): void {
    this.#queues.seenAt(member, rumour);
  }

  handle(now: Micros, from: number, body: OverlayBody, store: RumourStore): readonly Outgoing[] {
    switch (body.type) {
      case 'graft': {
        if (this.#mesh.isBackingOff(now, from)) this.#scores.misbehaved(from);
        // The sender is evidently alive, whatever the view says.
        const assumingAlive = this.#peerInfo(() => true);
        if (this.#mesh.grafted(now, from, assumingAlive)) return [];
        return [{ to: from, body: { type: 'prune', backoffMs: this.#config.pruneBackoffMs } }];
      }
      case 'prune':
        this.#mesh.pruned(now, from, body.backoffMs * MICROS_PER_MS);
        this.#queues.forget(from);
        return [];
      case 'have': {
        if (this.#scores.of(from) < GOSSIP_THRESHOLD) return [];
        const wanted = this.#lazy.advertised(now, from, body.spans, (span) => store.lacking(span));
        return wanted.length === 0 ? [] : [{ to: from, body: { type: 'want', spans: wanted } }];
      }
      case 'want':
        return this.#serve(from, body.spans, store);
    }
  }

  /** Answers an IWANT. Sends at most one batch per peer and heartbeat, because replies cost far more than requests. */
  #serve(to: number, spans: readonly Span[], store: RumourStore): readonly Outgoing[] {
    const rumours: Rumour[] = [];
    let bytes = this.#served.get(to) ?? 0;
    for (const rumour of store.within(spans)) {
      if (this.#config.signs && rumour.signature === undefined) continue;
      bytes += messageCost(rumour);
      if (bytes > this.#config.maxBatchBytes && (rumours.length > 0 || this.#served.has(to))) break;
      rumours.push(rumour);
    }
    if (rumours.length === 0) return [];
    this.#served.set(to, bytes);
    return [{ to, lane: 'bulk', body: { type: 'gossip', frontier: store.frontier, rumours, also: [], more: false } }];
  }

  /** Runs the heartbeat if it is due: mesh maintenance, advertisements and score decay. */
  tick(now: Micros, isAlive: (member: number) => boolean, store: RumourStore, prng: Prng): readonly Outgoing[] {
    if (now < this.#nextBeat) return [];
    const heartbeat = this.#config.heartbeatMs * MICROS_PER_MS;
    this.#nextBeat = now + prng.between(Math.floor(heartbeat * 0.75), heartbeat); // jitter
    this.#served.clear();
    this.#scores.decay();
    const outgoing: Outgoing[] = [];
    const before = this.#mesh.links;
    const { grafted, pruned } = this.#mesh.maintain(now, this.#peerInfo(isAlive), prng);
    for (const to of before) if (!this.#mesh.has(to)) this.#queues.forget(to);
    for (const to of grafted) outgoing.push({ to, body: { type: 'graft' } });
    const { pruneBackoffMs: backoffMs } = this.#config;
    for (const to of pruned) outgoing.push({ to, body: { type: 'prune', backoffMs } });
    outgoing.push(...this.#advertise(isAlive, store.matrix, prng));
    for (const member of this.#lazy.beat(now)) this.#scores.misbehaved(member);
    return outgoing;
  }

  #advertise(isAlive: (member: number) => boolean, matrix: readonly Vector[], prng: Prng): readonly Outgoing[] {
    const spans = this.#lazy.advertisedSpans;
    if (spans.length === 0) return [];
    const mayBeMissing = (peer: number): boolean =>
      isAlive(peer) &&
      !this.#mesh.has(peer) &&
      this.#scores.of(peer) >= 0 &&
      spans.some(({ origin, to }) => to > matrix[peer]![origin]!);
    const chosen = prng.sample(this.#peers.filter(mayBeMissing), this.#config.lazyDegree);
    return chosen.map((to) => ({ to, body: { type: 'have', spans } }));
  }

  /** Builds one message per link from the queues. Each lists the other recipients, which then skip each other. */
  push(store: RumourStore): readonly Outgoing[] {
    const taken: { readonly to: number; readonly rumours: readonly Rumour[] }[] = [];
    for (const to of this.#queues.targets) {
      const known = store.matrix[to]!;
      const isKnown = ({ origin, counter }: Rumour): boolean => counter <= known[origin]!;
      const rumours = this.#queues.take(to, isKnown, this.#config.maxBatchBytes);
      if (rumours.length > 0) taken.push({ to, rumours });
    }
    const { frontier } = store;
    return taken.map(({ to, rumours }) => {
      const same = taken.filter((other) => other.to !== to && sameRumours(other.rumours, rumours));
      const also = same.map((other) => other.to);
      const lane = bytesOf(rumours) > this.#config.packetBytes ? 'bulk' : 'control';
      return { to, lane, body: { type: 'gossip', frontier, rumours, also, more: false } };
    });
  }

  get deadline(): Micros {
    return this.#nextBeat;
  }

  clone(): Overlay {
    const copy = new Overlay(this.#nextBeat, this.#peers, this.#config);
    copy.#mesh = this.#mesh.clone();
    copy.#queues = this.#queues.clone();
    copy.#lazy = this.#lazy.clone();
    copy.#scores = this.#scores.clone();
    copy.#served = new Map(this.#served);
    return copy;
  }

  writeTo(state: StateWriter): void {
    for (const part of [this.#mesh, this.#queues, this.#lazy, this.#scores]) part.writeTo(state);
    state.data([this.#nextBeat, this.#served]);
  }
}

function sameRumours(a: readonly Rumour[], b: readonly Rumour[]): boolean {
  return a.length === b.length && a.every((rumour, i) => rumour === b[i]);
}

function bytesOf(rumours: readonly Rumour[]): number {
  return rumours.reduce((sum, rumour) => sum + rumourBytes(rumour), 0);
}

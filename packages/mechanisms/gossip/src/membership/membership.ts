import type { Prng, StateWriter, Vector } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { logOfSize, type GossipConfig } from '../config.ts';
import type { Outgoing, Body } from '../wire.ts';
import { ClaimQueue } from './claim-queue.ts';
import { Prober, type ProbeAction } from './prober.ts';
import { SwimView, type Claim, type Health } from './swim-view.ts';

const MICROS_PER_MS = 1_000;
/** Phi at which the host's failure detector makes a member the next probe target. Suspicion requires a failed probe. */
const PROBE_PHI = 8;

export type SwimBody = Extract<Body, { type: 'ping' | 'ping-request' | 'ack' | 'nack' }>;

/** The SWIM state of one member: its view, its prober and the updates to piggyback. */
export class Membership {
  readonly #self: number;
  readonly #members: number;
  readonly #config: GossipConfig;
  /** Former members. They keep their index, but are neither probed nor reported. */
  readonly #retired: ReadonlySet<number>;
  #view: SwimView;
  #queue: ClaimQueue;
  #prober: Prober;
  #refuted = 0;
  #cachedDetail: { readonly version: number; readonly detail: Readonly<Record<string, number | string>> } | null = null;

  constructor(now: Micros, self: number, members: number, config: GossipConfig, retired: Iterable<number> = []) {
    this.#retired = new Set(retired);
    this.#self = self;
    this.#members = members;
    this.#config = config;
    const size = logOfSize(members - this.#retired.size);
    const shortest = config.suspicionMultiplier * size * config.probeIntervalMs * MICROS_PER_MS;
    this.#view = new SwimView(self, members, { shortest, longest: config.suspicionStretch * shortest });
    this.#queue = new ClaimQueue(config.retransmitMultiplier * size);
    this.#prober = new Prober(now, self, members, {
      interval: config.probeIntervalMs * MICROS_PER_MS,
      timeout: config.probeTimeoutMs * MICROS_PER_MS,
      indirect: config.indirectProbes,
      maxDoubt: config.maxSelfDoubt,
    });
  }

  get view(): SwimView {
    return this.#view;
  }

  /**
   * Returns status details: the local incarnation; refutations, local health and probes since startup; the number of
   * members in each state; and each member as `name=health@incarnation`.
   */
  detail(names: readonly string[]): Readonly<Record<string, number | string>> {
    const view = this.#view;
    // Cached, because the status is read after every step and the view rarely changes.
    const { doubt, probes } = this.#prober;
    const own = { doubt, probes, refuted: this.#refuted };
    if (this.#cachedDetail?.version === view.version) return { ...this.#cachedDetail.detail, ...own };
    const detail = {
      incarnation: view.ownIncarnation,
      alive: view.count('alive') - this.#retired.size,
      suspect: view.count('suspect'),
      dead: view.count('dead'),
      left: view.count('left'),
      members: names
        .map((name, i) => `${name}=${view.healthOf(i)}@${view.incarnationOf(i)}`)
        .filter((_, i) => !this.#retired.has(i))
        .join(' '),
    };
    this.#cachedDetail = { version: view.version, detail };
    return { ...detail, ...own };
  }

  get hasUpdates(): boolean {
    return this.#queue.size > 0;
  }

  /** Randomizes the first probe, so that members that start together do not probe at the same time. */
  stagger(prng: Prng): void {
    this.#prober.stagger(prng);
  }

  /** Starts a new incarnation. The caller must persist it before any message is sent. */
  startIncarnation(incarnation: number): void {
    this.#view.startIncarnation(incarnation);
    this.#queue.push(this.#view.claimOf(this.#self));
  }

  /** Announces a graceful leave. Idempotent. */
  leave(): void {
    if (this.#view.healthOf(this.#self) === 'left') return;
    this.#view.leave();
    this.#queue.push(this.#view.claimOf(this.#self));
  }

  /** Merges received claims. Returns true if one was refuted, in which case the new incarnation must be persisted. */
  merge(now: Micros, claims: readonly Claim[]): boolean {
    let refuted = false;
    for (const claim of claims) {
      if (this.#retired.has(claim.member) || !this.#view.merge(now, claim)) continue;
      if (claim.member === this.#self) {
        refuted = true;
        this.#refuted++;
        this.#prober.accused();
        this.#queue.push(this.#view.claimOf(this.#self));
      } else this.#queue.push(claim);
    }
    return refuted;
  }

  /** Returns the claims to piggyback for `peer`. Includes any claim against the peer, so that it can refute it. */
  claimsFor(peer: number, budget: number): readonly Claim[] {
    const claims = this.#queue.take(budget);
    if (this.#view.healthOf(peer) === 'alive' || claims.some((claim) => claim.member === peer)) return claims;
    return [this.#view.claimOf(peer), ...claims];
  }

  readonly isAlive = (member: number): boolean => !this.#retired.has(member) && this.#view.healthOf(member) === 'alive';

  /** Handles a report from the host's failure detector. `node` is undefined if it is not a member. */
  advise(node: number | undefined, phi: number): void {
    if (node !== undefined && phi >= PROBE_PHI && this.isAlive(node)) this.#prober.prioritize(node);
  }

  /** Picks a push-pull partner. Occasionally considers dead members too, to detect a healed partition. */
  partner(candidates: readonly number[], prng: Prng): number {
    const live = candidates.filter((peer) => this.#view.healthOf(peer) !== 'dead');
    return prng.pick(live.length > 0 && !prng.chance(1, 4) ? live : candidates);
  }

  /** Returns the probe messages that are due, and declares suspects dead when their timeout expires. */
  tick(now: Micros, prng: Prng): readonly Outgoing[] {
    const outgoing: Outgoing[] = [];
    const known = {
      isAlive: this.isAlive,
      hasLeft: (member: number) => this.#retired.has(member) || this.#view.healthOf(member) === 'left',
    };
    for (const action of this.#prober.tick(now, known, prng)) {
      if (action.kind === 'suspect') this.#suspect(now, action.target);
      else outgoing.push(messageOf(action));
    }
    for (const member of this.#view.expire(now)) this.#queue.push(this.#view.claimOf(member));
    return outgoing;
  }

  #suspect(now: Micros, member: number): void {
    const health = this.#view.healthOf(member);
    if (health === 'dead' || health === 'left') return;
    const incarnation = this.#view.incarnationOf(member);
    const claim: Claim = { member, health: 'suspect', incarnation, accuser: this.#self };
    if (this.#view.merge(now, claim)) this.#queue.push(claim);
  }

  /** Yields a message for each of up to `fanout` peers, until no updates are left to send. */
  *spread(peers: readonly number[], frontier: Vector, prng: Prng): Generator<Outgoing> {
    if (!this.hasUpdates) return;
    const health = (peer: number): Health => this.#view.healthOf(peer);
    const reachable = peers.filter((peer) => health(peer) === 'alive' || health(peer) === 'suspect');
    for (const to of prng.sample(reachable, this.#config.fanout)) {
      if (!this.hasUpdates) return;
      yield { to, body: { type: 'gossip', frontier, rumours: [], also: [], more: false } };
    }
  }

  /** Handles SWIM's ping, ping-request and ack, and Lifeguard's nack. Returns the messages to send. */
  handle(now: Micros, from: number, body: SwimBody): readonly Outgoing[] {
    switch (body.type) {
      case 'ping': {
        const lane = body.fallback ? 'bulk' : 'control';
        return [{ to: from, lane, body: { type: 'ack', sequence: body.sequence, about: this.#self } }];
      }
      case 'ping-request': {
        if (body.target === this.#self || body.target === from || this.#retired.has(body.target)) return [];
        const sequence = this.#prober.relay(now, from, body.sequence, body.target);
        return [{ to: body.target, body: { type: 'ping', sequence, fallback: false } }];
      }
      case 'ack': {
        const relay = this.#prober.answered(body.about, body.sequence);
        if (relay === null) return [];
        return [{ to: relay.to, body: { type: 'ack', sequence: relay.theirs, about: body.about } }];
      }
      case 'nack':
        this.#prober.refused(from, body.sequence);
        return [];
    }
  }

  get deadline(): Micros {
    return Math.min(this.#prober.deadline, this.#view.deadline);
  }

  clone(): Membership {
    const copy = new Membership(0, this.#self, this.#members, this.#config, this.#retired);
    copy.#view = this.#view.clone();
    copy.#queue = this.#queue.clone();
    copy.#prober = this.#prober.clone();
    copy.#refuted = this.#refuted;
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.#view.writeTo(state);
    this.#queue.writeTo(state);
    this.#prober.writeTo(state);
    state.varint(this.#refuted);
  }
}

function messageOf(action: Exclude<ProbeAction, { kind: 'suspect' }>): Outgoing {
  const { sequence } = action;
  switch (action.kind) {
    case 'ping':
      return {
        to: action.target,
        lane: action.fallback ? 'bulk' : 'control',
        body: { type: 'ping', sequence, fallback: action.fallback },
      };
    case 'ping-request':
      return { to: action.through, body: { type: 'ping-request', sequence, target: action.target } };
    case 'nack':
      return { to: action.to, body: { type: 'nack', sequence, about: action.about } };
  }
}

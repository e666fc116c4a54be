import {
  Authorship,
  StateWriter,
  Writers,
  type Authored,
  type FinalState,
  type Vector,
} from '@hypersync/consensus-kit';
import { LeaderlessMember } from '@hypersync/consensus-kit/leaderless';
import { Salvage } from '@hypersync/consensus-kit/salvage';
import {
  NO_SESSION_ID,
  type ConsensusMechanism,
  type DurableImage,
  type Effects,
  type Input,
  type Lane,
  type MechanismInit,
  type Micros,
  type NodeId,
  type Status,
} from '@hypersync/interface';
import type { GossipConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { Join, serveChunk } from './join.ts';
import { Membership } from './membership/membership.ts';
import type { SwimView } from './membership/swim-view.ts';
import { Overlay } from './overlay/overlay.ts';
import { PushPull, type Digest } from './push-pull.ts';
import { Replica } from './replica.ts';
import { execute, type ClientInput } from './requests/commands.ts';
import { Pacer } from './requests/pacer.ts';
import { backlogFull } from './requests/refusals.ts';
import { Subscribers } from './requests/subscribers.ts';
import { statementOf, VALUE_BYTES, type Rumour } from './rumour.ts';
import { equivocation, signaturesToVerify } from './signed-rumours.ts';
import { encodeSealedState } from './state-transfer.ts';
import { readImage, type Restored } from './store/image.ts';
import type { RumourStore } from './store/rumour-store.ts';
import { readSalvagedRumours } from './store/salvage.ts';
import { decodeMessage, encodeMessage, isAllowed, type Body, type Message, type Outgoing } from './wire.ts';

type G = 'convergent';
type InputOf<T extends Input<G>['t']> = Extract<Input<G>, { t: T }>;
type Rumours = Extract<Body, { type: 'gossip' }>;

const MICROS_PER_MS = 1_000;
const NO_HOLDERS: readonly number[] = [];

/**
 * One member of a gossip cluster. It disseminates rumours through a relay mesh (GossipSub v1.1) and push-pull
 * anti-entropy (Demers et al. 1987), and tracks membership with SWIM and Lifeguard. `LeaderlessMember.step` shows the
 * order in which its methods are called.
 */
export class Gossip extends LeaderlessMember<G, Replica, Message, Rumour> implements ConsensusMechanism<G> {
  readonly descriptor = DESCRIPTOR;
  private readonly config: GossipConfig;
  private readonly overlay: Overlay;
  private readonly membership: Membership;
  private readonly authorship: Authorship<Rumour, Rumours>;
  private readonly pushPull: PushPull;
  private readonly subscribers = new Subscribers();
  private readonly pacer = new Pacer<ClientInput>();
  private join: Join | null = null;
  private nextRound: Micros;
  /** Before its first step, a member is `entering` the epoch or `restarting` in it. */
  private phase: 'entering' | 'restarting' | 'running' = 'entering';

  private constructor(init: MechanismInit, restored: Restored, salvage: Salvage<Rumour>) {
    super(init, { replica: new Replica(init, restored), cut: restored.cut, salvage });
    const { nodes, self, peers, count, retired, since } = this.writers;
    this.config = this.replica.config;
    const signers = { self: init.self, members: [...new Set(nodes)], epoch: since };
    this.authorship = new Authorship({ ...signers, signs: this.config.signs, domain: 'hypersync gossip' });
    this.overlay = new Overlay(init.now, peers, this.config);
    this.membership = new Membership(init.now, self, count, this.config, retired);
    this.membership.stagger(this.prng);
    this.pushPull = new PushPull(init.now, self, this.config);
    this.nextRound = init.now;
  }

  /**
   * Creates a member from its durable state.
   * @throws RangeError if the state is corrupt or belongs to another lineage.
   */
  static create(init: MechanismInit, durable: DurableImage): Gossip {
    const writers = new Writers(init);
    const { image, salvage } = Salvage.open(durable, writers, (changes, former) =>
      readSalvagedRumours(changes, former, writers.count),
    );
    const restored = readImage(image, init);
    const node = new Gossip(init, restored, salvage);
    if (restored.isJoining) node.join = new Join(init.now);
    if (restored.writtenIn === 'none') return node;

    if (restored.writtenIn === 'current') node.phase = 'restarting';
    if (node.end.frozen) node.freeze();
    for (const rumour of node.store.unsigned) node.authorship.make(node.replica.output, rumour, statementOf);
    // Use a new incarnation, so that claims about the previous run do not apply to this one (memberlist#345).
    node.membership.startIncarnation(restored.incarnation + 1);
    return node;
  }

  private get store(): RumourStore {
    return this.replica.store;
  }

  protected get vector(): Vector {
    return this.store.frontier;
  }

  protected get isJoining(): boolean {
    return this.join !== null;
  }

  protected enterEpoch(): void {
    if (this.phase === 'running') return;
    if (this.phase === 'entering') {
      this.replica.disk.markEpoch(this.init.epoch, this.writers);
      this.replica.saveClock();
      if (this.join !== null) this.replica.disk.beginJoin();
    }
    this.phase = 'running';
    this.replica.disk.incarnation(this.membership.view.ownIncarnation);
  }

  protected override take(now: Micros, input: Input<G>): void {
    const { output } = this.replica;
    if (input.t === 'signed') this.spread(now, this.authorship.signed(input.token, input.signature));
    else if (input.t === 'verified') this.onVerified(now, input);
    else if (input.t === 'suspicion') {
      const peer = this.writers.indexOf(input.node);
      this.membership.advise(peer < 0 ? undefined : peer, input.phi);
    } else if (input.t === 'transfer' || input.t === 'reconfigure') {
      output.open(input.ticket);
      if (input.t === 'transfer') this.leave(now, input);
      else output.reject(input.ticket, 'unsupported');
    } else super.take(now, input);
  }

  private onVerified(now: Micros, { token, valid }: InputOf<'verified'>): void {
    const checked = this.authorship.verified(token, valid);
    if (checked === null) return;
    const sender = this.writers.indexOf(checked.from);
    if (checked.isGenuine) this.onRumours(now, sender, checked.message);
    else this.onForgery(sender);
  }

  protected finishStep(): Effects<G> {
    return this.replica.takeEffects();
  }

  // Publishing and reading

  protected onRequest(now: Micros, input: ClientInput): void {
    this.request(now, input, this.pacer);
  }

  /** Serves a request. The `pacer` may delay it, and is null for a request that the pacer has just released. */
  private request(now: Micros, input: ClientInput, pacer: Pacer<ClientInput> | null): void {
    const { view, isAlive } = this.membership;
    const parts = { replica: this.replica, subscribers: this.subscribers, pacer };
    execute({ now, view, isAlive, isClosed: this.isClosed, ...parts }, input);
    this.spreadOutgoing(now);
  }

  /** Publishes each salvaged rumour again, unless the frontier shows that a member already has it. */
  private republish(now: Micros): void {
    if (this.join !== null || this.isClosed) return;
    const { frontier } = this.store;
    for (const { origin, counter, value, isPinned } of this.salvage.take(this.replica.output, frontier)) {
      if (counter <= frontier[origin]!) continue;
      this.replica.publish({ session: NO_SESSION_ID, sequence: 0, value, ...(isPinned && { isPinned }) });
    }
    this.spreadOutgoing(now);
  }

  private spreadOutgoing(now: Micros): void {
    for (const rumour of this.replica.outgoing.splice(0)) {
      this.spread(now, this.authorship.make(this.replica.output, rumour, statementOf));
    }
  }

  /**
   * Whether the epoch takes no more rumours from this member. Its limit is checked too, because a member that was
   * declared lost can learn the final cut without ever freezing.
   */
  private get isClosed(): boolean {
    return this.end.frozen || this.end.limits[this.writers.self] !== Number.POSITIVE_INFINITY;
  }

  /** Pushes local rumours that are ready to send. Stores each signature, so that the rumour can be resent later. */
  private spread(now: Micros, made: readonly Authored<Rumour>[]): void {
    for (const { item, signature } of made) {
      const rumour = signature.length === 0 ? item : { ...item, signature };
      if (rumour !== item && this.store.sign(rumour)) this.replica.disk.rumour(rumour);
      this.overlay.spread(rumour, NO_HOLDERS, this.membership.isAlive, this.prng);
      this.nextRound = Math.min(this.nextRound, now);
    }
  }

  // Messages

  protected decode(bytes: Uint8Array): Message | null {
    const message = decodeMessage(bytes, this.init.epoch, this.writers.count);
    return message !== null && isAllowed(message.body, this.replica) ? message : null;
  }

  protected encode(message: Message): Uint8Array {
    return encodeMessage(this.init.epoch, message);
  }

  protected override onMalformed(from: NodeId): void {
    super.onMalformed(from);
    const sender = this.writers.indexOf(from);
    if (sender >= 0) this.overlay.misbehaved(sender);
  }

  protected onMessage(now: Micros, sender: number, message: Message, size: number): void {
    if (this.membership.merge(now, message.claims)) this.replica.disk.incarnation(this.membership.view.ownIncarnation);
    const { body } = message;
    this.learnFrontier(sender, body);
    switch (body.type) {
      case 'gossip': {
        const statementsIn = ({ rumours }: Rumours) => signaturesToVerify(rumours, this.store, this.writers.nodes);
        const isGenuine = this.authorship.admit(
          this.replica.output,
          this.writers.nodes[sender]!,
          body,
          size,
          statementsIn,
        );
        return isGenuine === true ? this.onRumours(now, sender, body) : undefined;
      }
      case 'digest':
        return this.onDigest(sender, body);
      case 'fetch':
      case 'chunk':
        return this.onTransfer(now, sender, body);
      case 'ping':
      case 'ping-request':
      case 'ack':
      case 'nack':
        return this.sendAll(this.membership.handle(now, sender, body));
      case 'graft':
      case 'prune':
      case 'have':
      case 'want':
        this.sendAll(this.overlay.handle(now, sender, body, this.store));
    }
  }

  /**
   * Reports the sender's frontier to the salvage, if the salvage is waiting for it. Digests are rare in a large
   * cluster, so this member also asks for the empty chunk that ends the inherited state, which carries the frontier.
   */
  private learnFrontier(sender: number, body: Body): void {
    if (!this.salvage.awaited.includes(sender)) return;
    if (body.type === 'chunk') this.salvage.noteReport(sender, body.frontier);
    else if (body.type === 'digest') this.salvage.noteReport(sender, body.matrix[sender]!);
    else if (body.type !== 'fetch' && this.join === null)
      this.sendWithClaims(sender, { type: 'fetch', offset: this.replica.archive.inherited.length });
  }

  private onTransfer(now: Micros, sender: number, body: Extract<Body, { type: 'fetch' | 'chunk' }>): void {
    if (body.type === 'fetch' && this.join === null) this.sendAll([serveChunk(sender, body.offset, this.replica)]);
    if (body.type !== 'chunk' || this.join === null) return;
    // The peer now counts as different from this member, which speeds up push-pull.
    this.store.acknowledge(sender, body.frontier);
    this.sendAll(this.join.receive(now, sender, body, this.replica));
  }

  private onRumours(now: Micros, sender: number, { frontier, rumours, also, more, gaps = [] }: Rumours): void {
    this.store.acknowledge(sender, frontier);
    const before = { count: this.store.count, frontier: this.store.frontier };
    for (const gap of gaps) this.replica.skip(gap, rumours);
    for (const rumour of rumours) {
      const evidence = equivocation(this.store.find(rumour.origin, rumour.counter), rumour, this.writers.nodes);
      if (evidence !== null) this.replica.output.evidence(evidence);
      if (this.store.has(rumour.origin, rumour.counter)) this.overlay.seenAt(rumour, sender);
      else if (rumour.origin === this.writers.self) this.onForgery(sender); // this member never published it
      else if (this.store.accepts(rumour)) {
        this.replica.take(rumour);
        this.overlay.spread(rumour, [sender, ...also], this.membership.isAlive, this.prng);
      }
    }
    // Request the next batch only after progress, so that a duplicated message cannot start a second exchange.
    const hasProgressed = this.store.count > before.count || this.store.frontier !== before.frontier;
    if (more && hasProgressed)
      this.sendAll([this.pushPull.digest(sender, this.store, this.end.cut, { answered: true })]);
    this.pushPull.heard(now, sender, this.store.hasGaps);
  }

  private onForgery(sender: number): void {
    this.malformed++;
    this.overlay.misbehaved(sender);
  }

  private onDigest(sender: number, digest: Digest): void {
    const { matrix, cut, evicted } = digest;
    if (evicted !== undefined) this.store.followEvictions(matrix[sender]!, evicted);
    for (const [k, row] of matrix.entries()) this.store.acknowledge(k, row);
    if (cut.started) this.learnCut(sender, cut);
    this.sendAll(this.pushPull.answer(sender, digest, this.store, this.end.cut));
  }

  private sendAll(outgoing: Iterable<Outgoing>): void {
    for (const { to, body, lane } of outgoing) this.sendWithClaims(to, body, lane);
  }

  /** Sends a message. A digest carries the whole membership view; other messages piggyback the claims that fit. */
  private sendWithClaims(peer: number, body: Body, lane: Lane = 'control'): void {
    const budget = this.config.packetBytes;
    const all = body.type === 'digest';
    const claims = all ? this.membership.view.claims : this.membership.claimsFor(peer, budget / 2);
    this.send(peer, { claims, body }, lane);
  }

  // End of the epoch

  /** Number of rumours that this member has published in this epoch, including those not yet durable. */
  get ownCounter(): number {
    return this.store.frontier[this.writers.self]!;
  }

  protected announceFreeze(): void {
    this.sendAll(
      this.writers.peers.map((peer) => this.pushPull.digest(peer, this.store, this.end.cut, { answered: false })),
    );
  }

  protected finalState(): FinalState<G> {
    return { position: this.replica.position, state: encodeSealedState(this.replica) };
  }

  protected onFrozen(): void {
    this.store.limit(this.end.limits);
    this.replica.saveClock();
  }

  /** Announces a graceful leave in this step, so that peers do not suspect this member when it stops. */
  private leave(now: Micros, { ticket, to }: InputOf<'transfer'>): void {
    if (to !== null) return this.replica.output.reject(ticket, 'unsupported');
    this.membership.leave();
    this.nextRound = now;
    this.replica.output.resolve(ticket, { kind: 'committed', position: this.replica.position });
  }

  // Timers

  protected advance(now: Micros): void {
    if (this.join?.isComplete(this.store.frontier) === true) {
      this.join = null;
      this.replica.disk.endJoin();
    }
    this.republish(now);
    const surroundings = { now, replica: this.replica, isAlive: this.membership.isAlive };
    for (const input of this.pacer.release(surroundings)) this.request(now, input, null);
    this.settleEnd();
    this.subscribers.serve(now, this.replica, this.end.sealed);
    this.replica.prune();
    if (this.writers.peers.length > 0) {
      if (this.join !== null) this.sendAll(this.join.tick(now, this.replica));
      this.sendAll(this.membership.tick(now, this.prng));
      this.sendAll(this.overlay.tick(now, this.membership.isAlive, this.store, this.prng));
      if (this.hasUpdates && now >= this.nextRound) this.round(now);
      this.sendAll(this.pushPull.tick(now, this.writers.peers, this.store, this.end, this.membership, this.prng));
    }
  }

  /** Advances the end of the epoch. A sealed member announces that it leaves, so that peers do not suspect it. */
  private settleEnd(): void {
    if (!this.end.frozen || this.join !== null) return;
    this.sealIfComplete();
    if (this.end.sealed) this.membership.leave();
  }

  private get hasUpdates(): boolean {
    return this.overlay.queued > 0 || this.membership.hasUpdates;
  }

  /** Pushes queued rumours to the mesh, then sends any remaining membership updates to `fanout` peers. */
  private round(now: Micros): void {
    this.nextRound = now + this.config.gossipIntervalMs * MICROS_PER_MS;
    this.sendAll(this.overlay.push(this.store));
    this.sendAll(this.membership.spread(this.writers.peers, this.store.frontier, this.prng));
  }

  nextDeadline(): Micros | null {
    const clients = Math.min(this.subscribers.deadline, this.pacer.deadline);
    if (this.writers.peers.length === 0) return Number.isFinite(clients) ? clients : null;
    const join = this.join?.deadline ?? Number.POSITIVE_INFINITY;
    const round = this.hasUpdates ? this.nextRound : Number.POSITIVE_INFINITY;
    return Math.min(this.membership.deadline, this.overlay.deadline, this.pushPull.deadline, round, clients, join);
  }

  /** The membership view, for inspection. */
  get view(): SwimView {
    return this.membership.view;
  }

  protected override get role(): string {
    return this.isJoining || this.end.frozen ? super.role : 'member';
  }

  status(): Status<G> {
    // A member that evicts stays ready, because the members must still be able to remove the absent ones.
    const isFull = !this.replica.evicts && this.replica.isBacklogFull(VALUE_BYTES);
    return this.statusWith({
      ready: this.join === null && !this.isClosed && !isFull,
      detail: {
        ...this.store.counters,
        ...this.salvage.counters,
        ...this.overlay.detail,
        ...this.membership.detail(this.writers.nodes),
        malformed: this.malformed,
        forged: this.authorship.dropped,
        ...(isFull && { refusal: backlogFull(this.replica).detail }),
      },
    });
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter();
    const parts = [this.replica, this.overlay, this.membership, this.end, this.pushPull, this.authorship];
    for (const part of [...parts, this.subscribers, this.pacer, this.join, this.salvage]) part?.writeTo(state);
    state.data([this.prng.state(), this.nextRound, this.phase, this.malformed]);
    return state.digest();
  }
}

import { Authorship, EpochEnd, FrontierCut, type Authored, Prng, SessionTable } from '@hypersync/consensus-kit';
import { encodeReceipt, StableOutput, StateWriter } from '@hypersync/consensus-kit';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  Lane,
  MechanismInit,
  Micros,
  NodeId,
  Position,
  Status,
} from '@hypersync/interface';
import { readConfig, type GossipConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { DeliveryTracker } from './delivery-tracker.ts';
import { readImage } from './image.ts';
import { ImageWriter } from './image-writer.ts';
import { Membership } from './membership.ts';
import { Overlay } from './overlay.ts';
import { encodeSealedState, valuesUnder } from './state-transfer.ts';
import { Positions } from './positions.ts';
import { PushPull, type Digest } from './push-pull.ts';
import { statementOf, type Rumour } from './rumour.ts';
import { RumourStore } from './rumour-store.ts';
import { equivocation, signaturesToVerify } from './signed-rumours.ts';
import type { SwimView } from './swim-view.ts';
import { decodeMessage, encodeMessage, type Outgoing, type Body } from './wire.ts';

type G = 'convergent';
type InputOf<T extends Input<G>['t']> = Extract<Input<G>, { t: T }>;
type Rumours = Extract<Body, { type: 'gossip' }>;

const MICROS_PER_MS = 1_000;
const NO_HOLDERS: readonly number[] = [];

/**
 * One member of a gossip cluster. Disseminates rumours through a relay mesh (GossipSub v1.1) and push-pull anti-entropy
 * (Demers et al. 1987), and tracks membership with SWIM and Lifeguard.
 */
export class Gossip implements ConsensusMechanism<G> {
  readonly descriptor = DESCRIPTOR;
  readonly #init: MechanismInit;
  readonly #members: readonly NodeId[];
  readonly #indices: ReadonlyMap<NodeId, number>;
  readonly #self: number;
  readonly #peers: readonly number[];
  readonly #config: GossipConfig;
  #prng: Prng;
  #output: StableOutput<G>;
  #store: RumourStore;
  #overlay: Overlay;
  #membership: Membership;
  #delivered: DeliveryTracker;
  #sessions = new SessionTable();
  #authorship: Authorship<Rumour, Rumours>;
  #end: EpochEnd<G>;
  #pushPull: PushPull;
  #nextRound: Micros;
  #fresh = true;
  #started = false;
  #malformed = 0;
  #clockMoved = false;
  readonly #positions: Positions;

  private constructor(init: MechanismInit) {
    this.#init = init;
    this.#members = init.members.map((member) => member.id);
    this.#indices = new Map(this.#members.map((id, i) => [id, i]));
    const count = this.#members.length;
    this.#self = this.#indices.get(init.self)!;
    this.#peers = this.#members.map((_, i) => i).filter((i) => i !== this.#self);
    this.#config = readConfig(init.config);
    this.#prng = new Prng(init.seed);
    this.#positions = new Positions(init.epoch, this.#members);
    this.#store = new RumourStore(this.#self, count, this.#config.history);
    this.#authorship = new Authorship({ ...init, ...this.#config, members: this.#members, domain: 'hypersync gossip' });
    this.#overlay = new Overlay(init.now, this.#peers, this.#config);
    this.#membership = new Membership(init.now, this.#self, count, this.#config);
    this.#membership.stagger(this.#prng);
    this.#delivered = DeliveryTracker.empty(count);
    this.#end = new EpochEnd(init.epoch, this.#members, this.#self, new FrontierCut(count));
    this.#pushPull = new PushPull(init.now, this.#self, this.#config);
    this.#nextRound = init.now;
    this.#output = new StableOutput(this.#position());
  }

  /**
   * Creates a member from its durable state.
   * @throws RangeError if the state is corrupt or belongs to another epoch or membership.
   */
  static create(init: MechanismInit, durable: DurableImage): Gossip {
    const node = new Gossip(init);
    const restored = readImage(durable, init.epoch, node.#members);
    if (restored === null) return node;
    node.#fresh = false;
    if (!node.#store.restore(restored))
      throw new RangeError('gossip: the durable state is missing rumours that it must contain.');
    node.#delivered = new DeliveryTracker(restored.delivered);
    node.#end = new EpochEnd(init.epoch, node.#members, node.#self, restored.cut);
    node.#output = new StableOutput(node.#position());
    node.#sessions = restored.sessions;
    if (node.#end.frozen) node.#freeze();
    // A crash can lose a decision between the disk and the application, so redeliver all that are unconfirmed.
    for (const rumour of node.#store.since(restored.delivered)) node.#deliver(rumour);
    for (const rumour of node.#store.unsigned) node.#authorship.make(node.#output, rumour, statementOf);
    // Use a new incarnation, so that claims about the previous run do not apply to this one (memberlist#345).
    node.#membership.startIncarnation(restored.incarnation + 1);
    return node;
  }

  step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    if (!this.#started) this.#start();
    for (const input of inputs) this.#handle(now, input);
    this.#settle(now);
    const effects = this.#output.take(this.#position());
    this.#delivered.markDelivered(effects.deliver.length);
    return effects;
  }

  #start(): void {
    this.#started = true;
    if (this.#fresh) this.#disk.meta(this.#init.epoch, this.#members);
    this.#clockMoved ||= this.#fresh;
    this.#fresh = false;
    this.#disk.incarnation(this.#membership.view.ownIncarnation);
  }

  get #disk(): ImageWriter {
    return new ImageWriter(this.#output);
  }

  #handle(now: Micros, input: Input<G>): void {
    if ('ticket' in input) this.#output.open(input.ticket);
    switch (input.t) {
      case 'message':
        return this.#message(now, input.from, input.bytes);
      case 'propose':
        return this.#propose(now, input);
      case 'read':
        return this.#read(input);
      case 'stop':
        return this.#stop(input);
      case 'durable':
        return this.#output.durable(input.token);
      case 'signed':
        return this.#spread(now, this.#authorship.signed(input.token, input.signature));
      case 'verified': {
        const examined = this.#authorship.verified(input.token, input.valid);
        if (examined === null) return;
        const sender = this.#indices.get(examined.from)!;
        return examined.isGenuine ? this.#gossip(now, sender, examined.message) : this.#forged(sender);
      }
      case 'suspicion':
        return this.#membership.advise(this.#indices.get(input.node), input.phi);
      case 'transfer':
        return this.#leave(now, input);
      case 'reconfigure':
        return this.#output.reject(input.ticket, 'unsupported');
      case 'time':
      case 'clock':
      case 'compact': // not used by gossip
    }
  }

  // Publishing and reading

  #propose(now: Micros, { ticket, op, session, sequence }: InputOf<'propose'>): void {
    if (op.kind !== 'publish') return this.#output.reject(ticket, 'unsupported');
    const earlier = this.#sessions.find(session, sequence);
    if (earlier === 'forgotten') return this.#output.resolve(ticket, { kind: 'unknown' });
    if (earlier !== 'new')
      return this.#output.resolve(ticket, { kind: 'committed', position: this.#positions.fromReceipt(earlier) });
    // A member that was declared lost can learn the final cut without ever freezing.
    const isClosed = this.#end.frozen || this.#end.limits[this.#self] !== Number.POSITIVE_INFINITY;
    const refused = isClosed ? 'sealed' : this.#store.refusal(op.value.length, this.#config);
    if (refused !== null) return this.#output.reject(ticket, refused);
    const rumour = { origin: this.#self, counter: this.ownCounter + 1, session, sequence, value: op.value };
    this.#take(rumour);
    this.#output.resolve(ticket, { kind: 'committed', position: this.#position() });
    this.#spread(now, this.#authorship.make(this.#output, rumour, statementOf));
  }

  /** Pushes local rumours that are ready to send. Stores each signature, so that the rumour can be resent later. */
  #spread(now: Micros, made: readonly Authored<Rumour>[]): void {
    for (const { item, signature } of made) {
      const rumour = signature.length === 0 ? item : { ...item, signature };
      if (rumour !== item && this.#store.sign(rumour)) this.#disk.rumour(rumour);
      this.#overlay.spread(rumour, NO_HOLDERS, this.#membership.isAlive, this.#prng);
      this.#nextRound = Math.min(this.#nextRound, now);
    }
  }

  /** Stores and delivers a rumour. `StableOutput` holds back all later effects until the write is durable. */
  #take(rumour: Rumour): void {
    this.#store.add(rumour);
    this.#disk.rumour(rumour);
    this.#clockMoved = true;
    if (rumour.session !== 0) this.#disk.session(this.#sessions, rumour, encodeReceipt(this.#store.frontier, ''));
    this.#deliver(rumour);
  }

  #deliver(rumour: Rumour): void {
    this.#delivered.enqueue(rumour);
    this.#output.deliver(this.#positions.decision(rumour, this.#store.frontier));
  }

  #read({ ticket, level, key }: InputOf<'read'>): void {
    if (!this.descriptor.reads.includes(level)) return this.#output.reject(ticket, 'unsupported');
    const values = valuesUnder(key, this.#members, this.#store);
    this.#output.resolve(ticket, { kind: 'values', position: this.#position(), values });
  }

  #position(): Position<G> {
    return this.#positions.of(this.#store.frontier);
  }

  // Messages

  #message(now: Micros, from: NodeId, bytes: Uint8Array): void {
    const sender = this.#indices.get(from) ?? -1;
    const message = decodeMessage(bytes, this.#init.epoch, this.#members.length);
    if (sender < 0 || sender === this.#self || message === null) {
      if (sender >= 0) this.#overlay.misbehaved(sender);
      this.#malformed++;
      return;
    }
    if (this.#membership.merge(now, message.claims)) this.#disk.incarnation(this.#membership.view.ownIncarnation);
    const { body } = message;
    switch (body.type) {
      case 'gossip': {
        const statementsIn = ({ rumours }: Rumours) => signaturesToVerify(rumours, this.#store, this.#members);
        const isGenuine = this.#authorship.admit(this.#output, from, body, bytes.length, statementsIn);
        return isGenuine === true ? this.#gossip(now, sender, body) : undefined;
      }
      case 'digest':
        return this.#digest(sender, body);
      case 'ping':
      case 'ping-request':
      case 'ack':
      case 'nack':
        return this.#sendAll(this.#membership.handle(now, sender, body));
      case 'graft':
      case 'prune':
      case 'have':
      case 'want':
        this.#sendAll(this.#overlay.handle(now, sender, body, this.#store));
    }
  }

  #gossip(now: Micros, sender: number, { frontier, rumours, also, more }: Rumours): void {
    this.#store.acknowledge(sender, frontier);
    const before = this.#store.count;
    for (const rumour of rumours) {
      const evidence = equivocation(this.#store.find(rumour.origin, rumour.counter), rumour, this.#members);
      if (evidence !== null) this.#output.evidence(evidence);
      if (this.#store.has(rumour.origin, rumour.counter)) this.#overlay.seenAt(rumour, sender);
      else if (rumour.origin === this.#self) this.#forged(sender); // only this member creates rumours with its origin
      else if (this.#store.accepts(rumour)) {
        this.#take(rumour);
        this.#overlay.spread(rumour, [sender, ...also], this.#membership.isAlive, this.#prng);
      }
    }
    // Request the next batch only after progress, so that a duplicated message cannot start a second exchange.
    const isProgress = more && this.#store.count > before;
    if (isProgress) this.#sendAll([this.#pushPull.digest(sender, this.#store, this.#end.cut, true)]);
    this.#pushPull.heard(now, sender, this.#store.hasGaps);
  }

  #forged(sender: number): void {
    this.#malformed++;
    this.#overlay.misbehaved(sender);
  }

  #digest(sender: number, digest: Digest): void {
    const { matrix, cut } = digest;
    for (const [k, row] of matrix.entries()) this.#store.acknowledge(k, row);
    if (cut.started && this.#end.learn(sender, cut, this.#store.frontier)) this.#freeze();
    this.#sendAll(this.#pushPull.answer(sender, digest, this.#store, this.#end.cut));
  }

  #sendAll(outgoing: Iterable<Outgoing>): void {
    for (const { to, body, lane } of outgoing) this.#send(to, body, lane);
  }

  /** Sends a message. A digest carries the whole membership view; other messages piggyback the claims that fit. */
  #send(peer: number, body: Body, lane: Lane = 'control'): void {
    const budget = this.#config.packetBytes;
    const all = body.type === 'digest';
    const claims = all ? this.#membership.view.claims : this.#membership.claimsFor(peer, budget / 2);
    this.#output.send(this.#members[peer]!, encodeMessage(this.#init.epoch, { claims, body }), lane);
  }

  // End of the epoch

  /** Number of rumours that this member has published in this epoch, including those not yet durable. */
  get ownCounter(): number {
    return this.#store.frontier[this.#self]!;
  }

  #stop(input: InputOf<'stop'>): void {
    if (!this.#end.stop(this.#output, input, this.#store.frontier)) return;
    this.#freeze();
    this.#sendAll(this.#peers.map((peer) => this.#pushPull.digest(peer, this.#store, this.#end.cut, false)));
  }

  #freeze(): void {
    this.#disk.cut(this.#end.cut);
    this.#store.limit(this.#end.limits);
    this.#clockMoved = true;
  }

  /** Announces a graceful leave in this step, so that peers do not suspect this member when it stops. */
  #leave(now: Micros, { ticket, to }: InputOf<'transfer'>): void {
    if (to !== null) return this.#output.reject(ticket, 'unsupported');
    this.#membership.leave();
    this.#nextRound = now;
    this.#output.resolve(ticket, { kind: 'committed', position: this.#position() });
  }

  // Timers

  #settle(now: Micros): void {
    this.#disk.forget(this.#store.prune(this.#delivered.vector));
    this.#settleEnd();
    if (this.#peers.length > 0) {
      this.#sendAll(this.#membership.tick(now, this.#prng));
      this.#sendAll(this.#overlay.tick(now, this.#membership.isAlive, this.#store, this.#prng));
      if (this.#hasUpdates && now >= this.#nextRound) this.#round(now);
      this.#sendAll(this.#pushPull.tick(now, this.#peers, this.#store, this.#end, this.#membership, this.#prng));
    }
    if (this.#clockMoved) this.#disk.clock(this.#store.frontier, this.#delivered.vector);
    this.#clockMoved = false;
  }

  /** Advances the end of the epoch. A sealed member announces that it leaves, so that peers do not suspect it. */
  #settleEnd(): void {
    if (!this.#end.frozen) return;
    const final = () => ({ position: this.#position(), state: encodeSealedState(this.#members, this.#store) });
    if (this.#end.settle(this.#output, this.#store.frontier, final)) this.#disk.cut(this.#end.cut);
    if (this.#end.sealed) this.#membership.leave();
  }

  get #hasUpdates(): boolean {
    return this.#overlay.queued > 0 || this.#membership.hasUpdates;
  }

  /** Pushes queued rumours to the mesh, then sends any remaining membership updates to `fanout` peers. */
  #round(now: Micros): void {
    this.#nextRound = now + this.#config.gossipIntervalMs * MICROS_PER_MS;
    this.#sendAll(this.#overlay.push(this.#store));
    this.#sendAll(this.#membership.spread(this.#peers, this.#store.frontier, this.#prng));
  }

  nextDeadline(): Micros | null {
    if (this.#peers.length === 0) return null;
    const round = this.#hasUpdates ? this.#nextRound : Number.POSITIVE_INFINITY;
    return Math.min(this.#membership.deadline, this.#overlay.deadline, this.#pushPull.deadline, round);
  }

  /** The membership view, for inspection. */
  get view(): SwimView {
    return this.#membership.view;
  }

  status(): Status<G> {
    return {
      role: this.#end.sealed ? 'sealed' : this.#end.frozen ? 'frozen' : 'member',
      leader: null,
      term: 0,
      position: this.#output.position,
      ready: !this.#end.frozen,
      detail: {
        ...this.#store.counters,
        ...this.#overlay.detail,
        ...this.#membership.detail(this.#members),
        malformed: this.#malformed,
        forged: this.#authorship.dropped,
      },
    };
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter();
    const parts = [
      this.#output,
      this.#store,
      this.#overlay,
      this.#membership,
      this.#delivered,
      this.#sessions,
      this.#end,
    ];
    for (const part of [...parts, this.#pushPull, this.#authorship]) part.writeTo(state);
    state.data([this.#prng.state(), this.#nextRound, this.#fresh, this.#started, this.#malformed]);
    return state.digest();
  }

  clone(): Gossip {
    const copy = new Gossip(this.#init);
    copy.#prng = this.#prng.clone();
    copy.#output = this.#output.clone();
    copy.#store = this.#store.clone();
    copy.#overlay = this.#overlay.clone();
    copy.#membership = this.#membership.clone(this.#config, this.#members.length);
    copy.#delivered = this.#delivered.clone();
    copy.#sessions = this.#sessions.clone();
    copy.#authorship = this.#authorship.clone();
    copy.#end = this.#end.clone();
    copy.#pushPull = this.#pushPull.clone();
    [copy.#nextRound, copy.#malformed] = [this.#nextRound, this.#malformed];
    [copy.#fresh, copy.#started] = [this.#fresh, this.#started];
    return copy;
  }
}

import { AntiEntropyTimer, Authorship, EpochEnd, FrontierCut, type Authored } from '@hypersync/consensus-kit';
import { Prng, SessionTable, StableOutput, StateWriter } from '@hypersync/consensus-kit';
import { covers, equalVectors, fromRecord, joinVectors, raised } from '@hypersync/consensus-kit';
import { type Vector, zeroVector } from '@hypersync/consensus-kit';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Micros,
  NodeId,
  Position,
  Send,
  Status,
} from '@hypersync/interface';
import { contextOf, rejectionOf } from './admission.ts';
import { CausalBroadcast } from './causal-broadcast.ts';
import { readConfig, type VectorClockConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { DottedStore, MAX_STATE_BYTES } from './dotted-store.ts';
import { batchesOf, statementOf, type CausalEvent } from './event.ts';
import { readImage } from './image.ts';
import { ImageWriter } from './image-writer.ts';
import { encodeReceipt, Positions } from './positions.ts';
import { finalState } from './state-transfer.ts';
import { equivocation, withoutThirdPartyClaims, signaturesToVerify } from './signed-events.ts';
import { WaitingRequests, type Propose, type Read } from './waiting-requests.ts';
import { decodeMessage, encodeMessage, type Message } from './wire.ts';

type Stop = Extract<Input<'causal'>, { t: 'stop' }>;
type MessageOf<T extends Message['type']> = Extract<Message, { type: T }>;

const MICROS_PER_MS = 1_000;
const NOTHING = new Uint8Array(0);

/** One member of the causal store. Connects the causal broadcast and the store to the mechanism interface. */
export class VectorClock implements ConsensusMechanism<'causal'> {
  readonly descriptor = DESCRIPTOR;
  readonly #init: MechanismInit;
  readonly #members: readonly NodeId[];
  readonly #self: number;
  readonly #peers: readonly number[];
  readonly #config: VectorClockConfig;
  #prng: Prng;
  #output: StableOutput<'causal'>;
  #broadcast: CausalBroadcast;
  #store = new DottedStore();
  #sessions = new SessionTable();
  #end: EpochEnd<'causal'>;
  #waiting = new WaitingRequests();
  #authorship: Authorship<CausalEvent, MessageOf<'events'>>;
  /** Local events to broadcast at the end of this step. Empty between steps. */
  readonly #outgoing: CausalEvent[] = [];
  /** The decisions that the application is known to have received, in this run or an earlier one. */
  #applied: Vector;
  #fresh = true;
  #timer: AntiEntropyTimer;
  #malformed = 0;
  readonly #positions: Positions;

  private constructor(init: MechanismInit) {
    this.#init = init;
    this.#members = init.members.map((member) => member.id);
    this.#self = this.#members.indexOf(init.self);
    this.#peers = this.#members.map((_, i) => i).filter((i) => i !== this.#self);
    this.#positions = new Positions(init.epoch, this.#members, this.#self);
    this.#config = readConfig(init.config);
    this.#prng = new Prng(init.seed);
    this.#broadcast = new CausalBroadcast(this.#self, this.#members.length, this.#config);
    const { self, epoch } = init;
    const { signs } = this.#config;
    this.#authorship = new Authorship({ self, members: this.#members, epoch, domain: 'hypersync vector-clock', signs });
    this.#applied = zeroVector(this.#members.length);
    this.#end = new EpochEnd(init.epoch, this.#members, this.#self, new FrontierCut(this.#members.length));
    this.#timer = new AntiEntropyTimer(init.now, this.#config);
    this.#output = new StableOutput(this.#position());
  }

  /**
   * Creates a member from its durable state.
   * @throws RangeError if the state is corrupt or belongs to another epoch or membership.
   */
  static create(init: MechanismInit, durable: DurableImage): VectorClock {
    const node = new VectorClock(init);
    const restored = readImage(durable, init.epoch, node.#members);
    if (restored === null) return node;
    node.#fresh = false;
    node.#broadcast.restore(restored.delivered, restored.stable, restored.events);
    node.#output = new StableOutput(node.#position());
    node.#applied = restored.applied;
    // A crash can lose a decision between the disk and the application, so redeliver all that are unconfirmed.
    for (const event of node.#broadcast.since(restored.applied)) node.#output.deliver(node.#positions.decision(event));
    for (const event of node.#broadcast.unsigned) node.#authorship.make(node.#output, event, statementOf);
    for (const [key, siblings] of restored.siblings) node.#store.restore(key, siblings);
    node.#sessions = restored.sessions;
    node.#end = new EpochEnd(init.epoch, node.#members, node.#self, restored.cut);
    return node;
  }

  step(now: Micros, inputs: readonly Input<'causal'>[]): Effects<'causal'> {
    if (this.#fresh) this.#begin();
    for (const input of inputs) this.#handle(now, input);
    this.#settle(now);
    for (const events of batchesOf(this.#outgoing.splice(0), this.#config.maxBatchBytes)) {
      this.#send('all', { type: 'events', events, more: false });
    }
    const effects = this.#output.take(this.#position());
    for (const { position, proposer } of effects.deliver) {
      this.#applied = raised(this.#applied, this.#members.indexOf(proposer), position.dot.counter);
    }
    return effects;
  }

  #begin(): void {
    this.#fresh = false;
    this.#disk.meta(this.#init.epoch, this.#members);
    this.#disk.clock(this.#broadcast, this.#applied);
  }

  get #disk(): ImageWriter {
    return new ImageWriter(this.#output);
  }

  #handle(now: Micros, input: Input<'causal'>): void {
    switch (input.t) {
      case 'message':
        return this.#message(now, input.from, input.bytes);
      case 'propose':
        this.#output.open(input.ticket);
        return this.#propose(now, input);
      case 'read':
        this.#output.open(input.ticket);
        return this.#read(now, input);
      case 'stop':
        this.#output.open(input.ticket);
        return this.#stop(input);
      case 'durable':
        return this.#output.durable(input.token);
      case 'signed':
        return this.#spread(this.#authorship.signed(input.token, input.signature));
      case 'verified': {
        const examined = this.#authorship.verified(input.token, input.valid);
        if (examined?.isGenuine) this.#events(now, this.#members.indexOf(examined.from), examined.message);
        return;
      }
      case 'time': // timers run at the end of the step; the inputs below are not used
      case 'transfer':
      case 'reconfigure':
      case 'suspicion':
      case 'clock':
      case 'compact':
    }
  }

  // Puts

  #propose(now: Micros, propose: Propose): void {
    if (this.#isAnswered(propose)) return;
    const { ticket, op, after } = propose;
    const refused = rejectionOf(op, after, this.#members, this.#end.frozen);
    if (refused !== null) return this.#output.reject(ticket, refused);
    const context = contextOf(this.#members, op);
    const seen = after === undefined ? null : fromRecord(this.#members, after);
    const needs = context === null || seen === null ? (context ?? seen) : joinVectors(context, seen);
    if (needs === null || covers(this.#broadcast.delivered, needs)) return this.#put(propose, context);
    this.#wait(now, propose, needs);
  }

  #wait(now: Micros, request: Propose | Read, needs: Vector): void {
    const deadline = now + this.#config.contextWaitMs * MICROS_PER_MS;
    if (!this.#waiting.add({ request, needs, deadline })) this.#output.reject(request.ticket, 'overloaded');
  }

  /** Answers a retry with the original result. Returns false if the put is new. */
  #isAnswered({ ticket, session, sequence }: Propose): boolean {
    const earlier = this.#sessions.find(session, sequence);
    if (earlier === 'new') return false;
    if (earlier === 'forgotten') this.#output.resolve(ticket, { kind: 'unknown' });
    else this.#output.resolve(ticket, { kind: 'committed', position: this.#positions.fromReceipt(earlier) });
    return true;
  }

  #put({ ticket, op, session, sequence }: Propose, seen: Vector | null): void {
    const past = this.#broadcast.delivered;
    const context = seen ?? past;
    if (this.#store.outgrows(op.key, op.value, context)) return this.#output.reject(ticket, 'full');
    const backlog = this.#broadcast.ownUnstable;
    if (
      backlog.events >= this.#config.maxUnstableEvents ||
      backlog.bytes + op.value.length > this.#config.maxUnstableBytes ||
      this.#store.survivors(op.key, context) >= this.#config.maxSiblings
    ) {
      return this.#output.reject(ticket, 'overloaded');
    }
    const { key, value } = op;
    const dot = { author: this.#self, counter: past[this.#self]! + 1 };
    const event = { ...dot, past, context, session, sequence, key, value, signature: NOTHING };
    for (const delivered of this.#broadcast.receive(event)) this.#apply(delivered);
    this.#output.resolve(ticket, { kind: 'committed', position: this.#positions.at(event) });
    this.#spread(this.#authorship.make(this.#output, event, statementOf));
  }

  /** Queues local events that are ready to send. Stores each signature, so that the event can be resent later. */
  #spread(made: readonly Authored<CausalEvent>[]): void {
    for (const { item, signature } of made) {
      const event = { ...item, signature };
      if (signature.length > 0 && this.#broadcast.sign(event)) this.#disk.event(event);
      this.#outgoing.push(event);
    }
  }

  /** Applies and persists an event. `StableOutput` holds back all later effects until the write is durable. */
  #apply(event: CausalEvent): void {
    this.#disk.siblings(event.key, this.#store.apply(event));
    this.#disk.event(event);
    this.#disk.clock(this.#broadcast, this.#applied);
    if (event.session !== 0) this.#disk.session(this.#sessions, event, encodeReceipt(event));
    this.#output.deliver(this.#positions.decision(event));
  }

  // Reads

  #read(now: Micros, read: Read): void {
    const { ticket, level, after } = read;
    if (!this.descriptor.reads.includes(level)) return this.#output.reject(ticket, 'unsupported');
    const needs = after === undefined ? null : fromRecord(this.#members, after);
    if (after !== undefined && needs === null) return this.#output.reject(ticket, 'invalid');
    if (needs === null || covers(this.#broadcast.delivered, needs)) return this.#serveRead(read);
    this.#wait(now, read, needs);
  }

  #serveRead({ ticket, key }: Read): void {
    const values = this.#store.read(key).map((sibling) => sibling.value);
    this.#output.resolve(ticket, { kind: 'values', position: this.#position(), values });
  }

  /** The current position. Used as a context, it covers every sibling that a read returns now. */
  #position(): Position<'causal'> {
    return this.#positions.of(this.#broadcast.delivered);
  }

  // Messages

  #message(now: Micros, from: NodeId, bytes: Uint8Array): void {
    const sender = this.#members.indexOf(from);
    const message = decodeMessage(bytes, this.#init.epoch, this.#members.length);
    if (sender < 0 || sender === this.#self || message === null) {
      this.#malformed++;
      return;
    }
    const { signs } = this.#config;
    if (message.type === 'digest')
      return this.#digest(sender, signs ? withoutThirdPartyClaims(message, sender, this.#self) : message);
    const statementsIn = ({ events }: MessageOf<'events'>) =>
      signaturesToVerify(events, this.#broadcast, this.#members);
    if (this.#authorship.admit(this.#output, from, message, bytes.length, statementsIn))
      this.#events(now, sender, message);
  }

  #events(now: Micros, sender: number, { events, more }: MessageOf<'events'>): void {
    const before = this.#broadcast.delivered;
    for (const event of events) {
      // Ignore events in this member's name, and events beyond the end-of-epoch cut, which no correct member sends.
      if (event.author === this.#self || event.counter > this.#end.limits[event.author]!) continue;
      const evidence = equivocation(this.#broadcast.find(event.author, event.counter), event, this.#members);
      if (evidence !== null) this.#output.evidence(evidence);
      for (const delivered of this.#broadcast.receive(event)) this.#apply(delivered);
    }
    // Request the next batch only after progress, so that a duplicated message cannot start a second exchange.
    if (more && this.#broadcast.delivered !== before) this.#sendDigest(sender, true);
    if (this.#broadcast.pendingCount === 0) this.#timer.gapClosed();
    else this.#timer.gapSeen(now, sender);
  }

  #digest(sender: number, { matrix, cut, answered }: MessageOf<'digest'>): void {
    for (const [k, row] of matrix.entries()) this.#broadcast.acknowledge(k, row);
    if (this.#end.learn(sender, cut, this.#broadcast.delivered)) this.#freeze();
    const theirs = matrix[sender]!;
    const { events, complete } = this.#broadcast.missing(theirs, this.#config.maxBatchBytes);
    if (events.length > 0) this.#send(this.#members[sender]!, { type: 'events', events, more: !complete }, 'bulk');
    // Reply even when up to date if the sender does not know that yet. This is how events become stable.
    const isPeerStale = !equalVectors(matrix[this.#self]!, this.#broadcast.delivered) || this.#end.cut.isAheadOf(cut);
    if (!answered && (isPeerStale || !covers(this.#broadcast.delivered, theirs))) this.#sendDigest(sender, true);
  }

  #send(to: Send['to'], message: Message, lane: 'control' | 'bulk' = 'control'): void {
    if (this.#members.length > 1) this.#output.send(to, encodeMessage(this.#init.epoch, message), lane);
  }

  #sendDigest(to: number | 'all', answered: boolean): void {
    const matrix = this.#broadcast.matrix;
    this.#send(to === 'all' ? 'all' : this.#members[to]!, { type: 'digest', matrix, cut: this.#end.cut, answered });
  }

  // End of the epoch

  #stop(input: Stop): void {
    if (!this.#end.stop(this.#output, input, this.#broadcast.delivered)) return;
    this.#freeze();
    this.#sendDigest('all', false);
  }

  /**
   * Stops accepting puts and persists the cut. If members are declared lost, the causal buffer is emptied: their
   * buffered events must not be delivered, and repair resends those of the others.
   */
  #freeze(): void {
    for (const { request } of this.#waiting.takePuts()) this.#output.reject(request.ticket, 'sealed');
    this.#disk.cut(this.#end.cut);
    if (this.#end.cut.lost.length > 0) this.#broadcast.dropPending();
  }

  // Timers

  #settle(now: Micros): void {
    this.#resume(now);
    this.#prune();
    const final = (cut: Vector) => finalState(this.#init.epoch, this.#members, cut, this.#store);
    if (this.#end.settle(this.#output, this.#broadcast.delivered, final)) this.#disk.cut(this.#end.cut);
    if (this.#members.length === 1) return;
    const asked = this.#timer.gapDue(now, this.#prng.pick(this.#peers), this.#prng);
    if (asked !== null) this.#sendDigest(asked, true);
    const lagging = this.#laggards();
    if (this.#timer.digestDue(now, lagging.length > 0, this.#prng)) {
      this.#sendDigest(this.#prng.pick(lagging.length > 0 ? lagging : this.#peers), false);
    }
  }

  /**
   * Serves the waiting requests that are ready, repeatedly because one put can unblock another. Rejects expired ones.
   */
  #resume(now: Micros): void {
    for (;;) {
      const ready = this.#waiting.takeReady(this.#broadcast.delivered);
      if (ready.length === 0) break;
      for (const { request } of ready) {
        if (request.t === 'read') this.#serveRead(request);
        else if (!this.#isAnswered(request)) this.#put(request, contextOf(this.#members, request.op));
      }
    }
    for (const { request } of this.#waiting.takeExpired(now)) this.#output.reject(request.ticket, 'overloaded');
  }

  #prune(): void {
    const pruned = this.#broadcast.prune(this.#applied);
    if (pruned === null) return;
    this.#disk.forget(pruned);
    this.#disk.clock(this.#broadcast, this.#applied);
  }

  /** Returns the peers not known to be up to date, or all peers while the epoch is ending. */
  #laggards(): readonly number[] {
    if (this.#end.frozen && !this.#end.sealed) return this.#peers;
    const { matrix, delivered } = this.#broadcast;
    return this.#peers.filter((k) => !equalVectors(matrix[k]!, delivered));
  }

  nextDeadline(): Micros | null {
    const others = this.#members.length > 1 ? this.#timer.deadline : Number.POSITIVE_INFINITY;
    const next = Math.min(others, this.#waiting.deadline);
    return next === Number.POSITIVE_INFINITY ? null : next;
  }

  status(): Status<'causal'> {
    return {
      role: this.#end.sealed ? 'sealed' : this.#end.frozen ? 'frozen' : 'replica',
      leader: null,
      term: 0,
      position: this.#output.position,
      ready: !this.#end.frozen,
      detail: {
        ...this.#broadcast.counters,
        handed: this.#applied.reduce((sum, counter) => sum + counter, 0),
        waiting: this.#waiting.count,
        keys: this.#store.size,
        stateBytes: this.#store.bytes,
        quotaBytes: MAX_STATE_BYTES,
        malformed: this.#malformed,
        forged: this.#authorship.dropped,
      },
    };
  }

  /** The delivered and stable events, for inspection. */
  get events(): Pick<CausalBroadcast, 'delivered' | 'stable' | 'find'> {
    return this.#broadcast;
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter();
    const parts = [this.#output, this.#broadcast, this.#store, this.#sessions, this.#end, this.#timer];
    for (const part of [...parts, this.#waiting, this.#authorship]) part.writeTo(state);
    return state.data([this.#prng.state(), this.#applied, this.#fresh, this.#malformed]).digest();
  }

  clone(): VectorClock {
    const copy = new VectorClock(this.#init);
    copy.#prng = this.#prng.clone();
    copy.#output = this.#output.clone();
    copy.#broadcast = this.#broadcast.clone();
    copy.#store = this.#store.clone();
    copy.#sessions = this.#sessions.clone();
    copy.#end = this.#end.clone();
    copy.#waiting = this.#waiting.clone();
    copy.#authorship = this.#authorship.clone();
    copy.#timer = this.#timer.clone();
    [copy.#applied, copy.#fresh, copy.#malformed] = [this.#applied, this.#fresh, this.#malformed];
    return copy;
  }
}

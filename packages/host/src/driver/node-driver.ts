import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import {
  BorderWriter,
  decodeEffects,
  decodeStatus,
  encodeInit,
  encodeInput,
  encodeNow,
  type CryptoRequest,
  type Decision,
  type Effects,
  type Input,
  type Install,
  type Lane,
  type MechanismInit,
  type Membership,
  type Micros,
  type Misbehaviour,
  type NodeId,
  type Op,
  type Outcome,
  type ReadLevel,
  type Sealed,
  type Send,
  type Status,
  type StepReply,
  type StopSign,
  type Ticket,
  type Token,
  type VersionVector,
} from '@hypersync/interface';
import { OpenCalls } from '@hypersync/network';
import { giveBack } from '../primitives/buffer-memory.ts';
import { Alarm, endOfTurn, type Time } from '../primitives/time.ts';
import type { Realm } from '../sandbox/plugin-worker.ts';
import type { Disk } from '../storage/disk.ts';
import { InboxQuota } from './inbox-quota.ts';
import type { KeyRing } from './key-ring.ts';

/** What a node tells its surroundings. Called in the order in which the driver's duties demand it. */
export interface NodePort {
  /** To one node, or to `all` other members. */
  send(to: NodeId, bytes: Uint8Array, lane: Lane): void;
  /** In order; a throw (a decision out of order) stops the node. */
  deliver(decision: Decision): void;
  install(snapshot: Install): void;
  evidence(report: Misbehaviour): void;
  sealed(end: Sealed): void;
  /** Role, leader, term or readiness changed. */
  status(status: Status): void;
  /** After every step: something may be different now. */
  stepped(): void;
  /** Whom the mechanism counts with now (membership `joint`). */
  membership(membership: Membership): void;
  failed(error: HyperSyncError): void;
}

/** Is told the one outcome of a ticket, maybe at once, maybe in the midst of a step's effects. Must neither throw nor call the driver. */
export interface TicketHolder {
  resolve(outcome: Outcome): void;
}

/** For callers that are not in their thousands. */
export function outcomeOf(request: (holder: TicketHolder) => void): Promise<Outcome> {
  return new Promise((resolve) => request({ resolve }));
}

export interface NodeOptions {
  readonly realm: Realm;
  readonly init: MechanismInit;
  /** Whether the mechanism wants the true time with every batch. */
  readonly tellsTime: boolean;
  readonly disk: Disk;
  readonly keys: KeyRing;
  readonly time: Time;
  readonly port: NodePort;
}

/** One batch ends at so many bytes or inputs, whichever comes first; one input alone may be larger. */
const BATCH_BYTES = 1024 * 1024;
const BATCH_INPUTS = 4096;
const REQUEST_BYTES = 1024 * 1024 * 1024;
const MAX_TICKETS = 65_536;
const MAX_GATED = 65_536;
/** Steps in a row after which a mechanism may still want a time that has come; one that goes on would keep a core busy for ever. */
const MOST_HURRIED = 1000;

/**
 * Drives one mechanism: gathers inputs while a step runs, carries out effects in the order that `Effects` demands, wakes it
 * at its deadline. Steps and writes begin when the turn of the event loop ends: what it brought goes together, and what it had
 * to say has left. A fault of the plugin ends this node and nothing else; its tickets end as unknown.
 */
export class NodeDriver {
  readonly #options: NodeOptions;
  readonly #writer = new BorderWriter(REQUEST_BYTES, 64 * 1024);
  /** What the node itself waits for, and control messages, go before everything else. */
  readonly #urgent: Input[] = [];
  readonly #normal: Input[] = [];
  readonly #tickets = new OpenCalls<TicketHolder>();
  #gated: { after: Token; send: Send }[] = [];
  readonly #inbox = new InboxQuota();
  #nextTicket: Ticket = 1;
  #now: Micros;
  #hurried = 0;
  readonly #alarm: Alarm;
  #stepping = false;
  #flushing = false;
  #flushWanted = false;
  #started = false;
  #ended: HyperSyncError | null = null;
  #status: Status | null = null;

  constructor(options: NodeOptions) {
    this.#options = options;
    this.#now = options.init.now;
    this.#alarm = new Alarm(options.time, () => this.#push({ t: 'time' }, true));
  }

  get id(): NodeId {
    return this.#options.init.self;
  }

  /** As of the last step that changed role, leader, term or readiness. */
  get lastStatus(): Status | null {
    return this.#status;
  }

  /** Null while it runs. */
  get ended(): HyperSyncError | null {
    return this.#ended;
  }

  /** Messages dropped because too many waited. */
  get dropped(): number {
    return this.#inbox.dropped;
  }

  get openTickets(): number {
    return this.#tickets.size;
  }

  /** Creates the mechanism from the disk's durable image. Throws HS-2009 to HS-2011. */
  async start(): Promise<void> {
    this.#writer.reset();
    encodeInit(this.#writer, this.#options.init, this.#options.disk.image());
    const reply = await this.#options.realm.call('create', this.#writer.take(), true);
    this.#started = true;
    this.#perform(readReply(reply));
    this.#wake();
  }

  /** Where too much waits already, the message is dropped, as a network would. */
  receive(from: NodeId, bytes: Uint8Array, lane: Lane): void {
    if (!this.#inbox.enter(from, bytes)) return;
    this.#push({ t: 'message', from, bytes: this.#inbox.toKeep(bytes) }, lane === 'control');
  }

  /** `after`: causal class, what this node must have first. */
  propose(holder: TicketHolder, op: Op, session: number, sequence: number, after?: VersionVector): void {
    const input = { t: 'propose', ticket: this.#nextTicket++, op, session, sequence } as const;
    this.#submit(holder, after === undefined ? input : { ...input, after });
  }

  read(holder: TicketHolder, level: ReadLevel, key: string, after?: VersionVector): void {
    const input = { t: 'read', ticket: this.#nextTicket++, level, key } as const;
    this.#submit(holder, after === undefined ? input : { ...input, after });
  }

  /** Ends the epoch, without those who are lost for good; the outcome says whether by this sign. */
  seal(sign: StopSign, lost: readonly NodeId[] = []): Promise<Outcome> {
    return outcomeOf((holder) => this.#submit(holder, { t: 'stop', ticket: this.#nextTicket++, sign, lost }));
  }

  /** Hands leadership to `to`; null: this node is about to go, and whatever others need it for goes to whoever suits best. */
  transfer(to: NodeId | null): Promise<Outcome> {
    return outcomeOf((holder) => this.#submit(holder, { t: 'transfer', ticket: this.#nextTicket++, to }));
  }

  reconfigure(membership: Membership): Promise<Outcome> {
    return outcomeOf((holder) => this.#submit(holder, { t: 'reconfigure', ticket: this.#nextTicket++, membership }));
  }

  /** The failure detector's word on a peer. */
  suspect(node: NodeId, phi: number): void {
    this.#push({ t: 'suspicion', node, phi }, false);
  }

  /** Tells the mechanism that the application's state up to `index` is kept in `state`, whose memory is the driver's from now on. */
  compact(index: number, state: Uint8Array): void {
    this.#push({ t: 'compact', index, state }, false);
  }

  async status(): Promise<Status> {
    if (this.#ended !== null) throw this.#ended;
    return decodeStatus(await this.#options.realm.call('status', new Uint8Array()));
  }

  /** Open tickets end as unknown: nobody will answer them any more. */
  stop(reason: HyperSyncError): void {
    if (this.#ended !== null) return;
    this.#ended = reason;
    this.#alarm.set(null);
    this.#urgent.length = 0;
    this.#normal.length = 0;
    this.#gated = [];
    for (const ticket of this.#tickets.ids()) this.#resolve(ticket, { kind: 'unknown' });
  }

  #submit(holder: TicketHolder, input: Extract<Input, { ticket: Ticket }>): void {
    if (this.#ended !== null || this.#tickets.size >= MAX_TICKETS) {
      const reason = this.#ended === null ? 'overloaded' : 'no-quorum';
      return holder.resolve({ kind: 'rejected', reason, retryable: true, hint: null });
    }
    this.#tickets.set(input.ticket, holder);
    this.#push(input, false);
  }

  #push(input: Input, urgent: boolean): void {
    if (this.#ended !== null) return;
    (urgent ? this.#urgent : this.#normal).push(input);
    this.#wake();
  }

  #wake(): void {
    if (!this.#started || this.#stepping || this.#ended !== null) return;
    if (this.#urgent.length === 0 && this.#normal.length === 0) return;
    this.#stepping = true;
    void this.#run();
  }

  async #run(): Promise<void> {
    try {
      while (this.#ended === null && (this.#urgent.length > 0 || this.#normal.length > 0)) {
        await endOfTurn();
        if (this.#ended !== null) break;
        const reply = await this.#step();
        if (this.#ended === null) this.#perform(readReply(reply));
      }
    } catch (thrown) {
      this.#fail(errorFrom(thrown));
    }
    this.#stepping = false;
  }

  #fail(error: HyperSyncError): void {
    if (this.#ended !== null) return;
    this.stop(error);
    this.#options.port.failed(error);
  }

  #step(): Promise<Uint8Array> {
    const { realm, time, tellsTime } = this.#options;
    this.#now = Math.max(this.#now, time.monotonic());
    this.#writer.reset();
    encodeNow(this.#writer, this.#now);
    if (tellsTime) {
      const { at, uncertainty } = time.wall();
      encodeInput(this.#writer, { t: 'clock', earliest: at - uncertainty, latest: at + uncertainty });
    }
    this.#take(this.#urgent);
    this.#take(this.#normal);
    const isLarge = this.#writer.length > BATCH_BYTES;
    return realm.call('step', isLarge ? this.#writer.take() : this.#writer.written(), isLarge);
  }

  #take(queue: Input[]): void {
    let taken = 0;
    for (const input of queue) {
      if (taken >= BATCH_INPUTS || this.#writer.length >= BATCH_BYTES) break;
      this.#write(input);
      if (input.t === 'message') this.#inbox.leave(input.from, input.bytes);
      else if (input.t === 'compact') giveBack(input.state);
      taken++;
    }
    queue.splice(0, taken);
  }

  /** A client may say what cannot be written down, such as half a character: that ends its request, and not this node. */
  #write(input: Input): void {
    const { length } = this.#writer;
    try {
      encodeInput(this.#writer, input);
    } catch (thrown) {
      if (input.t !== 'propose' && input.t !== 'read') throw thrown;
      this.#writer.truncate(length);
      this.#resolve(input.ticket, { kind: 'rejected', reason: 'invalid', retryable: false, hint: null });
    }
  }

  /** The driver's duties, in order. */
  #perform(reply: StepReply): void {
    const { effects } = reply;
    const { port } = this.#options;
    this.#persist(effects);
    for (const send of effects.send) if (send.after === undefined) port.send(send.to, send.bytes, send.lane);
    for (const request of effects.crypto) this.#crypto(request);
    if (effects.install !== null) port.install(effects.install);
    for (const decision of effects.deliver) port.deliver(decision);
    for (const { ticket, outcome } of effects.resolve) this.#resolve(ticket, outcome);
    for (const send of effects.send) if (send.after !== undefined) this.#gate(send, send.after);
    for (const report of effects.evidence) port.evidence(report);
    if (effects.membership !== null) port.membership(effects.membership);
    if (effects.sealed !== null) port.sealed(effects.sealed);
    if (reply.status !== null) {
      this.#status = reply.status;
      port.status(reply.status);
    }
    this.#arm(reply.deadline);
    port.stepped();
  }

  #persist(effects: Effects): void {
    for (const batch of effects.persist) {
      this.#options.disk.write(batch);
      this.#flushWanted ||= batch.sync;
    }
    if (this.#flushWanted && !this.#flushing) void this.#flush();
  }

  /** One at a time: whatever is written while one runs goes together with the next (group commit). */
  async #flush(): Promise<void> {
    const { disk } = this.#options;
    this.#flushing = true;
    try {
      while (this.#flushWanted && this.#ended === null) {
        await endOfTurn();
        this.#flushWanted = false;
        const tokens = await disk.flush();
        if (this.#ended === null) this.#durable(tokens);
      }
    } catch (thrown) {
      this.#fail(errorFrom(thrown));
    }
    this.#flushing = false;
  }

  #durable(tokens: readonly Token[]): void {
    const { disk, port } = this.#options;
    for (const token of tokens) this.#urgent.push({ t: 'durable', token });
    const free = this.#gated.filter((waiting) => waiting.after <= disk.durable);
    if (free.length > 0) this.#gated = this.#gated.filter((waiting) => waiting.after > disk.durable);
    for (const { send } of free) port.send(send.to, send.bytes, send.lane);
    this.#wake();
  }

  #gate(send: Send, after: Token): void {
    const { disk, port } = this.#options;
    if (after <= disk.durable) return port.send(send.to, send.bytes, send.lane);
    if (after > disk.newest) throw this.#broke(`a message waits for token ${after}, which nothing was persisted under`);
    if (this.#gated.length >= MAX_GATED) throw this.#broke('too many messages wait for the disk');
    this.#gated.push({ after, send });
  }

  #crypto(request: CryptoRequest): void {
    const { keys } = this.#options;
    const { token } = request;
    if (request.op === 'sign') {
      keys.sign(this.id, request.message).then(
        (signature) => this.#push({ t: 'signed', token, signature }, true),
        (thrown: unknown) => this.#fail(errorFrom(thrown)),
      );
    } else {
      keys.verify(request.signer, request.message, request.signature).then(
        (valid) => this.#push({ t: 'verified', token, valid }, true),
        (thrown: unknown) => this.#fail(errorFrom(thrown)),
      );
    }
  }

  #resolve(ticket: Ticket, outcome: Outcome): void {
    const holder = this.#tickets.take(ticket);
    if (holder === undefined) throw this.#broke(`ticket ${ticket} was answered twice, or never given`);
    holder.resolve(outcome);
  }

  #arm(deadline: Micros | null): void {
    this.#hurried = deadline !== null && deadline <= this.#now ? this.#hurried + 1 : 0;
    if (this.#hurried > MOST_HURRIED)
      throw this.#broke(`it still wants time ${deadline}, ${MOST_HURRIED} steps after it`);
    if (this.#ended === null) this.#alarm.set(deadline);
  }

  #broke(what: string): HyperSyncError {
    return new HyperSyncError(codes.pluginViolatedInterface, `Node ${this.id}: ${what}.`, {
      details: { node: this.id },
    });
  }
}

/** Replies come out of a confined realm: what does not decode is the plugin's fault, not ours. */
function readReply(bytes: Uint8Array): StepReply {
  try {
    return decodeEffects(bytes);
  } catch (cause) {
    throw new HyperSyncError(
      codes.pluginViolatedInterface,
      `A reply of the plugin cannot be read: ${(cause as Error).message}.`,
      {
        cause,
      },
    );
  }
}

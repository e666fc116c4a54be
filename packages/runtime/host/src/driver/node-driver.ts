import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { freeBuffer } from '@hypersync/base/buffer-memory';
import { endOfTurn } from '@hypersync/base/event-loop';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import {
  AbiWriter,
  decodeStatus,
  encodeInit,
  encodeInput,
  encodeNow,
  type CryptoRequest,
  type Effects,
  type Input,
  type Lane,
  type MechanismInit,
  type Membership,
  type Micros,
  type NodeId,
  type Op,
  type Outcome,
  type ReadLevel,
  type RequestInput,
  type Status,
  type StepReply,
  type StopSign,
  type Ticket,
  type VersionVector,
} from '@hypersync/interface';
import { PendingCalls } from '@hypersync/network';
import type { Realm } from '@hypersync/sandbox';
import type { PackedWrite, Work } from '@hypersync/state';
import type { Disk } from '@hypersync/storage';
import { Alarm, type Time } from '../primitives/time.ts';
import { MAX_BATCH_INPUTS, type BatchLimit } from './batch-limit.ts';
import { DeliveryQueue } from './delivery-queue.ts';
import { DurableReports } from './durable-reports.ts';
import { GroupCommit } from './group-commit.ts';
import { InputQueue } from './input-queue.ts';
import { performCrypto, type KeyRing } from './key-ring.ts';
import type { NodePort } from './node-port.ts';
import { outcomeOf, type OutcomeListener } from './outcome-listener.ts';
import { SharedReads } from './shared-reads.ts';
import { readReply, reportTo } from './step-reply.ts';
import type { WriteFence } from './write-fence.ts';
import { WritePacker } from './write-packer.ts';

/** Everything that one run of a mechanism needs. */
export interface NodeOptions {
  readonly realm: Realm;
  readonly init: MechanismInit;
  /** Whether the mechanism gets the wall time with every batch of inputs. */
  readonly wantsWallTime: boolean;
  readonly disk: Disk;
  readonly keys: KeyRing;
  readonly plan: MemoryPlan;
  readonly time: Time;
  readonly port: NodePort;
  readonly batchLimit?: BatchLimit | null;
  readonly fence?: WriteFence | null;
}

/** A batch ends when it reaches this size, which a single input may exceed. */
const BATCH_BYTES = 1024 * 1024;
const REQUEST_BYTES = 1024 * 1024 * 1024;
const MAX_PENDING = 65_536;
/**
 * Limit on consecutive steps that ask for a deadline that has already passed. A mechanism that kept doing so would
 * occupy a core forever.
 */
const MAX_OVERDUE_STEPS = 1000;

/**
 * Drives one run of a mechanism. The mechanism is a state machine without I/O: each step takes a batch of inputs
 * and returns effects, which the driver carries out.
 *
 * Inputs queue up while a step runs. A step starts at the end of an event loop turn, so that all input of that turn
 * forms one batch and the turn's outgoing messages leave first. After each step, the driver does the following, in the
 * order that the interface's `Effects` requires:
 *
 * 1. Write the `persist` batches and schedule a flush. The disk is the slowest part, so it starts first. Batches
 *    written during a flush share the next one (group commit).
 * 2. Send the messages without `after`. They depend on nothing durable, so they travel while the disk syncs.
 * 3. Start the crypto operations. They run in the thread pool, and their results return as inputs.
 * 4. Install the snapshot, if any, and then deliver the decisions in order. The decisions follow the snapshot.
 * 5. Resolve the requests. This comes after delivery so that callers see a state that includes those decisions.
 * 6. Send each message with `after` once the write with that token is durable. A vote must not leave the node while a
 *    crash could still make the node forget it.
 * 7. Report evidence, membership changes, the end of the epoch and status changes. The end of the epoch comes after
 *    delivery so that the state passed to the next epoch is complete.
 * 8. Set the timer for the mechanism's next deadline, which is its only way to run without input.
 *
 * Applying decisions can take long. What does not fit into one slice of time continues in later turns, while the driver
 * goes on stepping the mechanism and sending its messages. Steps 4, 5 and 7 of later replies wait behind it in order,
 * except for status changes. While much is waiting, the mechanism gets only its urgent inputs, so that a leader with a
 * slow disk still sends heartbeats. It pauses if even more is waiting, and to install a snapshot.
 *
 * The interface calls a request ID a ticket, and the ID of a write or crypto operation a token. A plugin fault or a
 * violation of the interface stops only this driver, and its pending requests resolve as `unknown`.
 */
export class NodeDriver {
  /** The number of requests that have ended in each way. */
  readonly outcomes: Record<Outcome['kind'], number> = { committed: 0, values: 0, result: 0, rejected: 0, unknown: 0 };
  readonly #options: NodeOptions;
  readonly #writer = new AbiWriter(REQUEST_BYTES, 64 * 1024);
  /** Timers, completed crypto operations, snapshots and control messages. Only completed writes go before them. */
  readonly #urgent: InputQueue;
  readonly #normal: InputQueue;
  readonly #pending = new PendingCalls<OutcomeListener>();
  readonly #packer = new WritePacker((listener, { session, sequence, value }) =>
    this.propose(listener, { kind: 'append', value }, session, sequence),
  );
  readonly #reads = new SharedReads((listener, level) => this.read(listener, level, ''));
  readonly #commit: GroupCommit;
  readonly #durable: DurableReports;
  readonly #deliveries: DeliveryQueue;
  #nextTicket: Ticket = 1;
  #now: Micros;
  #overdueSteps = 0;
  readonly #alarm: Alarm;
  #stepping = false;
  #cryptoInFlight = 0;
  #started = false;
  #ended: HyperSyncError | null = null;
  #status: Status | null = null;

  constructor(options: NodeOptions) {
    this.#options = options;
    this.#urgent = new InputQueue(options.plan.inboxBytes);
    this.#normal = new InputQueue(options.plan.inboxBytes);
    this.#deliveries = new DeliveryQueue(
      {
        progressed: () => {
          this.#options.port.stepped();
          this.#wake();
        },
        failed: (thrown) => this.fail(errorFrom(thrown)),
      },
      options.plan.deliveryBytes,
    );
    this.#now = options.init.now;
    this.#alarm = new Alarm(options.time, () => this.#push({ t: 'time' }, 'urgent'));
    this.#durable = new DurableReports(options.time, () => this.#wake());
    this.#commit = new GroupCommit(options.disk, {
      send: ({ to, bytes, lane }) => options.port.send(to, bytes, lane),
      durable: (tokens) => this.#durable.add(tokens),
      failed: (thrown) => this.fail(errorFrom(thrown)),
      violation: (what) => this.#violation(what),
    });
  }

  get id(): NodeId {
    return this.#options.init.self;
  }

  /** The status as of the last step that changed the role, leader, term or readiness. */
  get lastStatus(): Status | null {
    return this.#status;
  }

  /** Why the driver stopped; null while it runs. */
  get ended(): HyperSyncError | null {
    return this.#ended;
  }

  /** Number of incoming messages dropped because the queue was full. */
  get dropped(): number {
    return this.#urgent.dropped + this.#normal.dropped;
  }

  get pendingRequests(): number {
    return this.#pending.size + this.#packer.uncountedWrites + this.#reads.uncountedReads;
  }

  /**
   * Creates the mechanism from the disk's durable contents.
   *
   * @throws HS-2009 to HS-2011 if the plugin fails.
   */
  async start(): Promise<void> {
    this.#writer.reset();
    encodeInit(this.#writer, this.#options.init, this.#options.disk.image());
    const reply = await this.#options.realm.call('create', this.#writer.take(), true);
    this.#started = true;
    const waiting = this.#carryOut(readReply(reply), reply.length);
    if (waiting === null) {
      this.#wake();
      if (!this.#deliveries.isEmpty) await this.#deliveries.untilDone();
      return;
    }
    this.#stepping = true;
    void this.#run(waiting);
  }

  /** Queues a message, or drops it like a congested network if the sender is over its quota. */
  receive(from: NodeId, bytes: Uint8Array, lane: Lane): void {
    this.#push({ t: 'message', from, bytes }, lane === 'control' ? 'urgent' : 'normal');
  }

  /**
   * Proposes an operation.
   *
   * @param after Under causal consistency, the writes that this node must have seen first.
   */
  propose(listener: OutcomeListener, op: Op, session: number, sequence: number, after?: VersionVector): void {
    this.#packer.flush();
    const input = { t: 'propose', ticket: this.#nextTicket++, op, session, sequence } as const;
    this.#submit(listener, after === undefined ? input : { ...input, after });
  }

  /** Proposes a write that may share its log entry with others. Every member must be able to unpack such an entry. */
  proposePacked(listener: OutcomeListener, write: PackedWrite): void {
    if (this.#rejectIfUnavailable(listener)) return;
    this.#packer.add(listener, write);
    this.#wake();
  }

  read(listener: OutcomeListener, level: ReadLevel, key: string, after?: VersionVector): void {
    const input = { t: 'read', ticket: this.#nextTicket++, level, key } as const;
    this.#submit(listener, after === undefined ? input : { ...input, after });
  }

  /** Asks a total-order mechanism for the position at which a read of any key may be answered. */
  readPosition(listener: OutcomeListener, level: ReadLevel): void {
    if (!this.#rejectIfUnavailable(listener)) this.#reads.add(listener, level);
  }

  /** Submits a request that the mechanism has declared. */
  request(listener: OutcomeListener, input: Omit<RequestInput, 't' | 'ticket'>): void {
    this.#submit(listener, { t: 'request', ticket: this.#nextTicket++, ...input });
  }

  /**
   * Proposes a stop sign, which ends the epoch. The outcome says whether this stop sign was the one decided.
   *
   * @param lost Permanently lost members, for which the mechanism must not wait.
   */
  seal(sign: StopSign, lost: readonly NodeId[] = []): Promise<Outcome> {
    this.#packer.flush();
    return outcomeOf((listener) => this.#submit(listener, { t: 'stop', ticket: this.#nextTicket++, sign, lost }));
  }

  /**
   * Transfers leadership to `to`. Null means that this node is about to become unavailable, and the mechanism chooses
   * who takes over its duties.
   */
  transfer(to: NodeId | null): Promise<Outcome> {
    this.#packer.flush();
    return outcomeOf((listener) => this.#submit(listener, { t: 'transfer', ticket: this.#nextTicket++, to }));
  }

  reconfigure(membership: Membership): Promise<Outcome> {
    return outcomeOf((listener) =>
      this.#submit(listener, { t: 'reconfigure', ticket: this.#nextTicket++, membership }),
    );
  }

  /** Passes on the failure detector's suspicion level for a peer. */
  suspect(node: NodeId, phi: number): void {
    this.#push({ t: 'suspicion', node, phi }, 'normal');
  }

  /**
   * Gives the mechanism a snapshot of the application state up to `index`. The driver takes ownership of the buffer.
   */
  compact(index: number, state: Uint8Array): void {
    this.#push({ t: 'compact', index, state }, 'urgent');
  }

  async status(): Promise<Status> {
    if (this.#ended !== null) throw this.#ended;
    const reply = await this.#options.realm.call('status', new Uint8Array()).catch((error: HyperSyncError) => {
      if (error.code === codes.invariantBroken) this.fail(error);
      throw error;
    });
    return decodeStatus(reply);
  }

  /** Stops the driver. Pending requests resolve as `unknown`, because no answer can arrive any more. */
  stop(reason: HyperSyncError): void {
    if (this.#ended !== null) return;
    this.#ended = reason;
    this.#alarm.set(null);
    this.#urgent.clear();
    this.#normal.clear();
    this.#commit.stop();
    this.#deliveries.stop();
    // Discards the waiting reports, which also cancels their timer.
    this.#durable.take(this.#options.disk.newest);
    this.#packer.flush();
    for (const ticket of this.#pending.ids()) this.#resolve(ticket, { kind: 'unknown' });
  }

  #submit(listener: OutcomeListener, input: Extract<Input, { ticket: Ticket }>): void {
    if (this.#rejectIfUnavailable(listener)) return;
    const { fence } = this.#options;
    const admitted = fence == null ? listener : fence.admit(input, listener);
    if (admitted === null) return listener.resolve({ kind: 'rejected', reason: 'sealed', retryable: true, hint: null });
    this.#pending.set(input.ticket, admitted);
    this.#push(input, 'normal');
  }

  #rejectIfUnavailable(listener: OutcomeListener): boolean {
    if (this.#ended === null && this.pendingRequests < MAX_PENDING) return false;
    const reason = this.#ended === null ? 'overloaded' : 'no-quorum';
    listener.resolve({ kind: 'rejected', reason, retryable: true, hint: null });
    return true;
  }

  /**
   * Whether the mechanism is waiting for a timer or a message, with no step, delivery, flush or signature in progress.
   */
  get isIdle(): boolean {
    const isWorking = this.#stepping || !this.#deliveries.isEmpty || this.#commit.isFlushing;
    return this.#started && !isWorking && this.#cryptoInFlight === 0;
  }

  #push(input: Input, priority: 'urgent' | 'normal'): void {
    if (this.#ended !== null) return;
    (priority === 'urgent' ? this.#urgent : this.#normal).push(input);
    this.#wake();
  }

  get #hasInput(): boolean {
    const hasNormal = !this.#normal.isEmpty || !this.#packer.isEmpty;
    return !this.#urgent.isEmpty || (hasNormal && !this.#deliveries.isLong);
  }

  get #needsStep(): boolean {
    return this.#ended === null && (this.#hasInput || this.#durable.isDue);
  }

  #wake(): void {
    if (!this.#started || this.#stepping || !this.#needsStep) return;
    this.#stepping = true;
    void this.#run();
  }

  /** Steps the mechanism while it has input, after the effects of its creation if those are still pending. */
  async #run(pendingEffects?: Promise<void>): Promise<void> {
    try {
      if (pendingEffects !== undefined) await pendingEffects;
      while (this.#needsStep) {
        if (this.#deliveries.isFull) await this.#deliveries.untilNotFull();
        await endOfTurn();
        if (this.#ended !== null) break;
        const isReportOnly = !this.#hasInput;
        const bytes = await this.#step();
        if (this.#ended !== null) break;
        const reply = readReply(bytes);
        if (isReportOnly) this.#durable.answered(reply.effects);
        const waiting = this.#carryOut(reply, bytes.length);
        if (waiting !== null) await waiting;
      }
    } catch (thrown) {
      this.fail(errorFrom(thrown));
    }
    this.#stepping = false;
  }

  /** Stops the driver and reports the failure. */
  fail(error: HyperSyncError): void {
    if (this.#ended !== null) return;
    this.stop(error);
    this.#options.port.failed(error);
  }

  #step(): Promise<Uint8Array> {
    const { realm, time, wantsWallTime } = this.#options;
    this.#now = Math.max(this.#now, time.monotonic());
    this.#packer.flush();
    this.#reads.close();
    this.#writer.reset();
    encodeNow(this.#writer, this.#now);
    if (wantsWallTime) {
      const { at, uncertainty } = time.wall();
      encodeInput(this.#writer, { t: 'clock', earliest: at - uncertainty, latest: at + uncertainty });
    }
    for (const token of this.#durable.take(this.#options.disk.newest))
      encodeInput(this.#writer, { t: 'durable', token });
    const inputs = this.#options.batchLimit?.inputs ?? MAX_BATCH_INPUTS;
    this.#urgent.take(inputs, this.#addToBatch);
    if (!this.#deliveries.isLong) this.#normal.take(inputs, this.#addToBatch);
    const isLarge = this.#writer.length > BATCH_BYTES;
    return realm.call('step', isLarge ? this.#writer.take() : this.#writer.written(), isLarge);
  }

  readonly #addToBatch = (input: Input): boolean => {
    if (this.#writer.length >= BATCH_BYTES) return false;
    this.#write(input);
    if (input.t === 'compact') freeBuffer(input.state);
    return true;
  };

  /**
   * Encodes an input. A client request that cannot be encoded, such as one with a lone surrogate, is rejected without
   * stopping the node.
   */
  #write(input: Input): void {
    const { length } = this.#writer;
    try {
      encodeInput(this.#writer, input);
    } catch (thrown) {
      if (input.t !== 'propose' && input.t !== 'read' && input.t !== 'request') throw thrown;
      this.#writer.truncate(length);
      this.#resolve(input.ticket, { kind: 'rejected', reason: 'invalid', retryable: false, hint: null });
    }
  }

  /** Returns a promise if the effects have to wait for earlier deliveries or for the port. */
  #carryOut(reply: StepReply, bytes: number): Promise<void> | null {
    const { install } = reply.effects;
    if (install !== null && !this.#deliveries.isEmpty) return this.#carryOutAfterDeliveries(reply, bytes);
    const prepared = this.#options.port.prepare?.(install) ?? null;
    if (prepared !== null)
      return prepared.then(() => (this.#ended === null ? this.#applyEffects(reply, bytes) : undefined));
    this.#applyEffects(reply, bytes);
    return null;
  }

  async #carryOutAfterDeliveries(reply: StepReply, bytes: number): Promise<void> {
    await this.#deliveries.untilDone();
    if (this.#ended === null) await this.#carryOut(reply, bytes);
  }

  /** Carries out steps 1 to 8 of the class comment. */
  #applyEffects(reply: StepReply, bytes: number): void {
    const { effects } = reply;
    const { port } = this.#options;
    this.#commit.persist(effects.persist);
    this.#options.batchLimit?.notePersisted(effects.persist);
    for (const send of effects.send) if (send.after === undefined) port.send(send.to, send.bytes, send.lane);
    for (const request of effects.crypto) this.#crypto(request);
    if (effects.install !== null) port.install(effects.install);
    if (effects.deliver.length > 0 || effects.resolve.length > 0) this.#deliveries.add(this.#deliver(effects), bytes);
    for (const send of effects.send) if (send.after !== undefined) this.#commit.sendAfter(send, send.after);
    const hasReports = effects.evidence.length > 0 || effects.membership !== null || effects.sealed !== null;
    if (hasReports) this.#deliveries.add(reportTo(port, effects), bytes);
    if (reply.status !== null) {
      this.#status = reply.status;
      port.status(reply.status);
    }
    this.#setDeadline(reply.deadline);
    port.stepped();
  }

  *#deliver({ deliver, resolve }: Effects): Work {
    for (const decision of deliver) {
      const work = this.#options.port.deliver(decision);
      if (work === undefined) continue;
      yield* work;
      yield;
    }
    for (const { ticket, outcome } of resolve) this.#resolve(ticket, outcome);
  }

  #crypto(request: CryptoRequest): void {
    const complete = (input: Input): void => {
      this.#cryptoInFlight--;
      this.#push(input, 'urgent');
    };
    const failed = (thrown: unknown): void => this.fail(errorFrom(thrown));
    this.#cryptoInFlight++;
    performCrypto(this.#options.keys, this.id, request).then(complete, failed);
  }

  #resolve(ticket: Ticket, outcome: Outcome): void {
    const listener = this.#pending.take(ticket);
    if (listener === undefined) throw this.#violation(`request ${ticket} was answered twice or was never submitted`);
    this.outcomes[outcome.kind]++;
    listener.resolve(outcome);
  }

  #setDeadline(deadline: Micros | null): void {
    this.#overdueSteps = deadline !== null && deadline <= this.#now ? this.#overdueSteps + 1 : 0;
    if (this.#overdueSteps > MAX_OVERDUE_STEPS)
      throw this.#violation(`it still asks for the expired deadline ${deadline} after ${MAX_OVERDUE_STEPS} steps`);
    if (this.#ended === null) this.#alarm.set(deadline);
  }

  #violation(what: string): HyperSyncError {
    const message = `The mechanism on node "${this.id}" violated the interface: ${what}.`;
    return new HyperSyncError(codes.pluginViolatedInterface, message, { details: { node: this.id } });
  }
}

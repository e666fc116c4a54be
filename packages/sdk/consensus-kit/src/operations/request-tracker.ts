import { assertOptions, type OptionRules } from '@hypersync/base/options';
import {
  NO_SESSION_ID,
  type Epoch,
  type Input,
  type Micros,
  type NodeId,
  type Position,
  type Ticket,
} from '@hypersync/interface';
import type { Authenticator, Signed } from '../authenticator.ts';
import type { EffectsBuilder } from '../effects-builder.ts';
import type { StateWriter } from '../state-writer.ts';
import {
  BATCH_OVERHEAD,
  batchIdOf,
  batchStatement,
  makeSignedBatch,
  MAX_OPERATIONS,
  OPERATION_OVERHEAD,
  retryKey,
  type SignedBatch,
  type SignedBatchLimits,
  type Operation,
} from './signed-batch.ts';
import { hashKey } from './hash-key.ts';
import { encodeStopSign, ORIGIN_BYTES, ORIGIN_WINDOW, type Applied, type Ledger } from './ledger.ts';

type Request = Extract<Input<'total-order'>, { t: 'propose' | 'read' | 'stop' }>;
type Fx = EffectsBuilder<'total-order'>;

/** Options for a `RequestTracker`. */
export interface RequestTrackerOptions {
  readonly self: NodeId;
  readonly epoch: Epoch;
  /** This node's run number. It must be durable before the first batch is sent. */
  readonly incarnation: number;
  readonly limits: SignedBatchLimits;
  /** Maximum number of undecided operations. Further ones are rejected as `overloaded`. */
  readonly maxPending: number;
  /** Time after which an open ticket is resolved as `unknown`, in microseconds. */
  readonly ticketTimeout: Micros;
}

/**
 * While this many batches are undecided, new operations wait for a slot or a full batch, so batches grow under load.
 */
const PIPELINE = 8;
/** Maximum size of the queued operations, in bytes. Further ones are rejected as `overloaded`. */
const MAX_WAITING = 2 * ORIGIN_BYTES;

interface Waiting {
  readonly operation: Operation;
  /** `retryKey(operation)`. */
  readonly key: string | null;
  /** The tickets waiting for this operation: several if the client retried, and none once they are resolved. */
  readonly tickets: Set<Ticket>;
}

interface Outstanding {
  readonly batch: SignedBatch;
  readonly waiting: readonly Waiting[];
  signed: boolean;
}

const REQUEST_TRACKER_OPTIONS: OptionRules<RequestTrackerOptions> = {
  self: 'string',
  epoch: 'number',
  incarnation: 'number',
  limits: 'object',
  maxPending: 'number',
  ticketTimeout: 'number',
};

/**
 * Tracks the client requests at one node of a total-order mechanism. It groups them into signed batches, applies
 * backpressure, and resolves each ticket exactly once. A retry of a pending operation shares the original's outcome.
 */
export class RequestTracker {
  readonly #options: RequestTrackerOptions;
  #queue: Waiting[] = [];
  #queueBytes = 0;
  /** Undecided batches by number, oldest first. */
  readonly #outstanding = new Map<number, Outstanding>();
  /** Open tickets with their deadlines, earliest first. */
  readonly #deadlines = new Map<Ticket, { readonly waiting: Waiting; readonly deadline: Micros }>();
  /** Pending operations by retry key. */
  readonly #retries = new Map<string, Waiting>();
  #nextNumber = 1;

  constructor(options: RequestTrackerOptions) {
    assertOptions('RequestTracker', options, REQUEST_TRACKER_OPTIONS);
    this.#options = options;
  }

  /** The number of this node's operations that are not decided yet. */
  get pending(): number {
    let count = this.#queue.length;
    for (const { waiting } of this.#outstanding.values()) count += waiting.length;
    return count;
  }

  get #isFull(): boolean {
    return this.pending >= this.#options.maxPending || this.#queueBytes >= MAX_WAITING;
  }

  /** Opens the request's ticket, and either resolves it now or queues the operation. */
  accept(fx: Fx, now: Micros, request: Request, ledger: Ledger): void {
    const { ticket } = request;
    fx.open(ticket);
    if (request.t === 'read') {
      if (ledger.sealed !== null) return fx.reject(ticket, 'sealed');
      if (request.level === 'sequential') {
        return fx.resolve(ticket, { kind: 'values', position: this.#position(ledger.index), values: [] });
      }
      if (request.level !== 'linearizable') return fx.reject(ticket, 'unsupported');
    }
    const operation = this.#operationOf(request);
    if (operation === null) return fx.reject(ticket, 'invalid');
    if (operation.value.length > this.#options.limits.maxValueBytes) return fx.reject(ticket, 'too-large');
    const earlier = ledger.indexOf(operation);
    if (earlier !== null) return fx.resolve(ticket, { kind: 'committed', position: this.#position(earlier) });
    if (ledger.sealed !== null) return fx.reject(ticket, 'sealed');
    const key = retryKey(operation);
    let waiting = key === null ? undefined : this.#retries.get(key);
    if (waiting === undefined) {
      if (this.#isFull) return fx.reject(ticket, 'overloaded');
      waiting = this.#enqueue(operation, key);
    }
    waiting.tickets.add(ticket);
    this.#deadlines.set(ticket, { waiting, deadline: now + this.#options.ticketTimeout });
  }

  /** Queues evidence against a member as an `accuse` operation, without a ticket. Returns false if it is too large. */
  accuse(evidence: Uint8Array): boolean {
    if (evidence.length > this.#options.limits.maxValueBytes) return false;
    this.#enqueue({ kind: 'accuse', session: NO_SESSION_ID, sequence: 0, value: evidence }, null);
    return true;
  }

  #enqueue(operation: Operation, key: string | null): Waiting {
    const waiting = { operation, key, tickets: new Set<Ticket>() };
    this.#queue.push(waiting);
    this.#queueBytes += operation.value.length + OPERATION_OVERHEAD;
    if (key !== null) this.#retries.set(key, waiting);
    return waiting;
  }

  #operationOf(request: Request): Operation | null {
    if (request.t === 'read') return { kind: 'read', session: NO_SESSION_ID, sequence: 0, value: new Uint8Array(0) };
    if (request.t === 'propose') {
      const { session, sequence, op } = request;
      return { kind: 'append', session, sequence, value: op.value };
    }
    if (!(Number.isSafeInteger(request.sign.nextEpoch) && request.sign.nextEpoch > this.#options.epoch)) return null;
    return { kind: 'stop', session: NO_SESSION_ID, sequence: 0, value: encodeStopSign(request.sign) };
  }

  *#allWaiting(): Generator<Waiting> {
    for (const { waiting } of this.#outstanding.values()) yield* waiting;
    yield* this.#queue;
  }

  /**
   * Groups queued operations into batches, as far as flow control allows, and requests their signatures. Call it at the
   * end of a step, when the step's decisions have freed capacity.
   */
  flush(fx: Fx, authenticator: Authenticator<'total-order'>): void {
    const { limits, self, incarnation } = this.#options;
    while (this.#queue.length > 0 && this.#hasCapacity()) {
      const full = this.#queueBytes + BATCH_OVERHEAD >= limits.maxBundleBytes || this.#queue.length >= MAX_OPERATIONS;
      if (this.#outstanding.size >= PIPELINE && !full) return;
      const waiting = this.#takeBatch();
      const operations = waiting.map(({ operation }) => operation);
      const batch = makeSignedBatch(self, incarnation, this.#nextNumber++, operations);
      this.#outstanding.set(batch.number, { batch, waiting, signed: false });
      authenticator.sign(fx, batchStatement(batch.id));
    }
  }

  /**
   * Whether every member's pool can accept another batch. Only half of the byte quota is used, because peers may still
   * hold batches that are already decided here.
   */
  #hasCapacity(): boolean {
    const [oldest = this.#nextNumber] = this.#outstanding.keys();
    let bytes = 0;
    for (const { batch } of this.#outstanding.values()) bytes += batch.size;
    return this.#nextNumber - oldest < ORIGIN_WINDOW && bytes < ORIGIN_BYTES / 2;
  }

  #takeBatch(): Waiting[] {
    let remaining = this.#options.limits.maxBundleBytes - BATCH_OVERHEAD;
    let count = 0;
    for (const { operation } of this.#queue.slice(0, MAX_OPERATIONS)) {
      const bytes = operation.value.length + OPERATION_OVERHEAD;
      if (bytes > remaining && count > 0) break;
      remaining -= bytes;
      this.#queueBytes -= bytes;
      count++;
    }
    return this.#queue.splice(0, count);
  }

  /**
   * Handles one of this node's signatures. Returns the signed batch to broadcast, or null if the statement is not for a
   * pending batch.
   */
  signed(statement: Signed): SignedBatch | null {
    const id = batchIdOf(statement.payload);
    if (id === null) return null;
    const key = hashKey(id);
    for (const entry of this.#outstanding.values()) {
      if (entry.signed || entry.batch.key !== key) continue;
      const { origin, incarnation, number, operations } = entry.batch;
      const batch = makeSignedBatch(origin, incarnation, number, operations, statement.signature);
      this.#outstanding.set(number, { ...entry, batch, signed: true });
      return batch;
    }
    return null;
  }

  /** This node's batches that are signed but not decided. */
  get undecided(): readonly SignedBatch[] {
    return [...this.#outstanding.values()].filter((entry) => entry.signed).map((entry) => entry.batch);
  }

  /**
   * Handles an applied batch. Resolves this node's operations in it, and pending retries of operations that it
   * contains.
   */
  applied(fx: Fx, batch: SignedBatch, results: readonly Applied[]): void {
    const entry = this.#ours(batch);
    for (const { place, key, index, result } of results) {
      const waiting = entry?.waiting[place];
      if (waiting !== undefined) this.#answer(fx, waiting, result, index);
      const retry = key !== null && result === 'delivered' ? this.#retries.get(key) : undefined;
      if (retry !== undefined) this.#answer(fx, retry, 'duplicate', index);
    }
    if (entry !== undefined) this.#forget(batch.number, entry.waiting);
  }

  #forget(number: number, decided: readonly Waiting[]): void {
    this.#outstanding.delete(number);
    for (const { key } of decided) if (key !== null) this.#retries.delete(key);
  }

  #ours(batch: SignedBatch): Outstanding | undefined {
    if (batch.origin !== this.#options.self || batch.incarnation !== this.#options.incarnation) return undefined;
    const entry = this.#outstanding.get(batch.number);
    return entry?.batch.key === batch.key ? entry : undefined;
  }

  #answer(fx: Fx, waiting: Waiting, result: Applied['result'], index: number): void {
    const position = this.#position(index);
    for (const ticket of waiting.tickets) {
      this.#deadlines.delete(ticket);
      if (result === 'sealed') fx.reject(ticket, 'sealed');
      else if (result === 'invalid') fx.reject(ticket, 'invalid');
      else if (result === 'read') fx.resolve(ticket, { kind: 'values', position, values: [] });
      else fx.resolve(ticket, { kind: 'committed', position });
    }
    waiting.tickets.clear();
  }

  /** Rejects all undecided operations as `sealed`, because the epoch has ended. */
  sealed(fx: Fx): void {
    for (const waiting of this.#allWaiting()) this.#answer(fx, waiting, 'sealed', 0);
    this.#queue = [];
    this.#queueBytes = 0;
    this.#outstanding.clear();
    this.#retries.clear();
  }

  /**
   * Handles an installed snapshot. Resolves the operations that it covers, as `unknown` if their position is not known.
   */
  installed(fx: Fx, ledger: Ledger): void {
    for (const [number, { batch, waiting }] of this.#outstanding) {
      if (!ledger.wasApplied(batch)) continue;
      for (const one of waiting) this.#answerInstalled(fx, one, ledger);
      this.#forget(number, waiting);
    }
    if (ledger.sealed !== null) this.sealed(fx);
  }

  #answerInstalled(fx: Fx, waiting: Waiting, ledger: Ledger): void {
    const index = ledger.indexOf(waiting.operation);
    if (index !== null) this.#answer(fx, waiting, 'duplicate', index);
    else if (waiting.operation.kind === 'read') this.#answer(fx, waiting, 'read', ledger.index);
    else for (const ticket of waiting.tickets) this.#expireOne(fx, ticket, waiting);
  }

  /** Resolves timed-out tickets as `unknown`. Their operations stay pending and may still be decided. */
  expire(fx: Fx, now: Micros): void {
    for (const [ticket, { waiting, deadline }] of this.#deadlines) {
      if (deadline > now) return;
      this.#expireOne(fx, ticket, waiting);
    }
  }

  #expireOne(fx: Fx, ticket: Ticket, waiting: Waiting): void {
    fx.resolve(ticket, { kind: 'unknown' });
    waiting.tickets.delete(ticket);
    this.#deadlines.delete(ticket);
  }

  nextDeadline(): Micros | null {
    for (const { deadline } of this.#deadlines.values()) return deadline;
    return null;
  }

  #position(index: number): Position<'total-order'> {
    return { class: 'total-order', epoch: this.#options.epoch, index };
  }

  clone(): RequestTracker {
    const copy = new RequestTracker(this.#options);
    const copies = new Map<Waiting, Waiting>();
    const copyOf = (waiting: Waiting): Waiting => {
      const cloned = { ...waiting, tickets: new Set(waiting.tickets) };
      copies.set(waiting, cloned);
      if (cloned.key !== null) copy.#retries.set(cloned.key, cloned);
      return cloned;
    };
    for (const [number, entry] of this.#outstanding) {
      copy.#outstanding.set(number, { ...entry, waiting: entry.waiting.map(copyOf) });
    }
    copy.#queue = this.#queue.map(copyOf);
    copy.#queueBytes = this.#queueBytes;
    for (const [ticket, { waiting, deadline }] of this.#deadlines) {
      copy.#deadlines.set(ticket, { waiting: copies.get(waiting)!, deadline });
    }
    copy.#nextNumber = this.#nextNumber;
    return copy;
  }

  writeTo(state: StateWriter): void {
    const one = ({ operation, tickets }: Waiting) => {
      const { kind, session, sequence, value } = operation;
      return [kind, session, sequence, value, tickets];
    };
    state.data([this.#nextNumber, this.#queue.map(one)]);
    state.map(this.#outstanding, (writer, { batch, waiting, signed }) => {
      writer.data([batch.id, signed, waiting.map(one)]);
    });
    state.map(this.#deadlines, (writer, { deadline }) => void writer.varint(deadline));
  }
}

import { ByteReader, ByteWriter, StableOutput, StateWriter, validateKey, WeightTable } from '@hypersync/consensus-kit';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Micros,
  NodeId,
  Position,
  Status,
  Ticket,
} from '@hypersync/interface';
import { descriptor } from './descriptor.ts';
import {
  decodeMessage,
  encodeMessage,
  encodeVersion,
  isNewer,
  MAX_VALUE_BYTES,
  readVersion,
  UNWRITTEN,
  type Message,
  type Version,
} from './messages.ts';

const RUN_RECORD = 'run';
const VERSION_PREFIX = 'version/';
const MAX_REQUESTS = 1024;

/** A client's read or write that waits for a majority. */
type Request = {
  readonly key: string;
  /** The value to write, or null for a read. */
  readonly value: Uint8Array | null;
  readonly phase: 'query' | 'store';
  /** The newest version seen in the query phase, and then the version to store. */
  readonly version: Version;
  /** The members that have answered in the current phase. */
  readonly answered: readonly NodeId[];
};

/**
 * One atomic register for each key, after Attiya, Bar-Noy and Dolev (ABD). A request first queries a majority for the
 * newest version. It then stores that version, or for a write a newer one, on a majority. Any two majorities overlap,
 * so every request sees the writes that completed before it.
 */
export class Replica implements ConsensusMechanism<'register'> {
  readonly descriptor = descriptor;
  readonly #init: MechanismInit;
  readonly #resendAfter: Micros;
  readonly #members: WeightTable;
  /** Holds back messages and outcomes until the writes before them are on disk. */
  #output: StableOutput<'register'>;
  #versions = new Map<string, Version>();
  #requests = new Map<Ticket, Request>();
  /** The run number, which counts this node's starts. It is stored, so that no two runs have the same number. */
  #run = 1;
  #isStarted = false;
  #resendAt: Micros | null = null;
  #dropped = 0;

  constructor(init: MechanismInit, resendAfter: Micros, image: DurableImage) {
    this.#init = init;
    this.#resendAfter = resendAfter;
    this.#members = new WeightTable(init.members);
    this.#output = new StableOutput(this.#positionOf('', UNWRITTEN));
    for (const [record, bytes] of image) {
      const reader = new ByteReader(bytes);
      if (record === RUN_RECORD) this.#run = reader.varint() + 1;
      else this.#versions.set(record.slice(VERSION_PREFIX.length), readVersion(reader));
      if (!reader.done()) throw new RangeError(`The stored record ${record} is corrupt.`);
    }
  }

  /** Handles a batch of inputs, and returns the disk writes, messages and outcomes that the host must carry out. */
  step(now: Micros, inputs: readonly Input<'register'>[]): Effects<'register'> {
    if (!this.#isStarted) this.#output.put(RUN_RECORD, new ByteWriter().varint(this.#run).finish());
    this.#isStarted = true;
    for (const input of inputs) {
      if (input.t === 'propose') this.#begin(input.ticket, input.op.key, input.op.value);
      else if (input.t === 'read') this.#begin(input.ticket, input.key, null);
      else if (input.t === 'message') this.#receive(input.from, input.bytes);
      else if (input.t === 'durable') this.#output.durable(input.token);
    }
    this.#resendIfDue(now);
    return this.#output.take(this.#output.position);
  }

  /** Starts a client's write of `value`, or a read if `value` is null. */
  #begin(ticket: Ticket, key: string, value: Uint8Array | null): void {
    this.#output.open(ticket);
    const problem = value !== null && value.length > MAX_VALUE_BYTES ? 'too-large' : validateKey(key);
    if (problem !== null) this.#output.reject(ticket, problem);
    else if (this.#requests.size >= MAX_REQUESTS) this.#output.reject(ticket, 'overloaded');
    else this.#startPhase(ticket, { key, value, phase: 'query', version: UNWRITTEN, answered: [] });
  }

  #startPhase(ticket: Ticket, request: Request): void {
    this.#broadcast(ticket, request);
    this.#countAnswer(ticket, request, this.#init.self);
  }

  #broadcast(ticket: Ticket, { phase, key, version }: Request): void {
    const message = { kind: phase, run: this.#run, ticket, key };
    this.#output.send('all', encodeMessage({ ...message, version: phase === 'store' ? version : UNWRITTEN }));
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    const message = decodeMessage(bytes);
    if (message === null || !this.#members.has(from)) {
      this.#dropped++;
    } else if (message.kind === 'query') {
      this.#output.send(from, encodeMessage({ ...message, kind: 'current', version: this.#versionOf(message.key) }));
    } else if (message.kind === 'store') {
      this.#store(message.key, message.version);
      this.#output.send(from, encodeMessage({ ...message, kind: 'stored', version: UNWRITTEN }));
    } else {
      this.#receiveAnswer(from, message);
    }
  }

  #receiveAnswer(from: NodeId, { kind, run, ticket, version }: Message): void {
    const request = this.#requests.get(ticket);
    if (request === undefined || run !== this.#run || request.answered.includes(from)) return;
    if (kind !== (request.phase === 'query' ? 'current' : 'stored')) return;
    this.#countAnswer(ticket, isNewer(version, request.version) ? { ...request, version } : request, from);
  }

  /** Counts one member's answer. With a majority, the request moves to its next phase. */
  #countAnswer(ticket: Ticket, request: Request, from: NodeId): void {
    const answered = [...request.answered, from];
    if (!this.#members.hasMajority(answered)) this.#requests.set(ticket, { ...request, answered });
    else if (request.phase === 'query') this.#startStoring(ticket, request);
    else this.#complete(ticket, request);
  }

  #startStoring(ticket: Ticket, request: Request): void {
    const { key, value } = request;
    // The local version counts as this node's answer to the query. Including it also keeps two writes of this node from
    // getting the same `ts`.
    const local = this.#versionOf(key);
    const newest = isNewer(local, request.version) ? local : request.version;
    const version = value === null ? newest : { ts: newest.ts + 1, writer: this.#init.self, value };
    this.#store(key, version);
    this.#startPhase(ticket, { key, value, phase: 'store', version, answered: [] });
  }

  #complete(ticket: Ticket, { key, value, version }: Request): void {
    this.#requests.delete(ticket);
    const position = this.#positionOf(key, version);
    const values = version.ts === 0 ? [] : [version.value];
    this.#output.resolve(
      ticket,
      value === null ? { kind: 'values', position, values } : { kind: 'committed', position },
    );
  }

  /** Keeps a version if it is newer than the local one, and tells the host about it. */
  #store(key: string, version: Version): void {
    if (!isNewer(version, this.#versionOf(key))) return;
    this.#versions.set(key, version);
    this.#output.put(VERSION_PREFIX + key, encodeVersion(version));
    const { writer: proposer, value } = version;
    const position = this.#positionOf(key, version);
    this.#output.deliver({ position, proposer, session: 0, sequence: 0, key, value, certificate: new Uint8Array() });
  }

  /** Repeats the open requests, because the network may lose messages. */
  #resendIfDue(now: Micros): void {
    if (this.#resendAt !== null && now >= this.#resendAt) {
      for (const [ticket, request] of this.#requests) this.#broadcast(ticket, request);
      this.#resendAt = null;
    }
    this.#resendAt = this.#requests.size === 0 ? null : (this.#resendAt ?? now + this.#resendAfter);
  }

  #versionOf(key: string): Version {
    return this.#versions.get(key) ?? UNWRITTEN;
  }

  #positionOf(key: string, { ts, writer }: Version): Position<'register'> {
    return { class: 'register', epoch: this.#init.epoch, key, ts, writer };
  }

  /** Returns when the host must call `step` even if no input has arrived. */
  nextDeadline(): Micros | null {
    return this.#resendAt;
  }

  status(): Status<'register'> {
    const detail = { keys: this.#versions.size, requests: this.#requests.size, dropped: this.#dropped };
    return { role: 'replica', leader: null, term: 0, position: null, ready: true, detail };
  }

  /** Hashes all state that affects later steps. Add every new field here and in `clone`. */
  fingerprint(): Uint8Array {
    const state = new StateWriter();
    state.data([this.#versions, this.#requests, this.#run, this.#isStarted, this.#resendAt]);
    this.#output.writeTo(state);
    return state.digest();
  }

  /** Returns an independent copy, with which the conformance suite explores other orders of events. */
  clone(): Replica {
    const copy = new Replica(this.#init, this.#resendAfter, new Map());
    copy.#output = this.#output.clone();
    copy.#versions = new Map(this.#versions);
    copy.#requests = new Map(this.#requests);
    copy.#run = this.#run;
    copy.#isStarted = this.#isStarted;
    copy.#resendAt = this.#resendAt;
    copy.#dropped = this.#dropped;
    return copy;
  }
}

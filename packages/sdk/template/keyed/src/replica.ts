import {
  covers,
  encodeFinalState,
  EpochEnd,
  FrontierCut,
  StableOutput,
  StateWriter,
  toRecord,
  validateKey,
  Writers,
  zeroVector,
} from '@hypersync/consensus-kit';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  KeyedValues,
  MechanismInit,
  Micros,
  NodeId,
  Position,
  Status,
  Ticket,
} from '@hypersync/interface';
import { descriptor } from './descriptor.ts';
import { decodeSnapshot, encodeSnapshot, RECORD, STATE_FORMAT } from './formats.ts';
import { planRequest } from './requests.ts';
import { changedKeys, entriesOf, MAX_STATE_BYTES, merge, sizeOf, valuesOf, withEntries, type State } from './state.ts';

type G = 'convergent';

/** One member's copy of the map. It sends its whole state at intervals, so an absent member needs no backlog. */
export class Replica implements ConsensusMechanism<G> {
  readonly descriptor = descriptor;
  readonly #init: MechanismInit;
  readonly #interval: Micros;
  readonly #writers: Writers;
  /** Holds back messages and outcomes until the writes before them are on disk. */
  #output: StableOutput<G>;
  /** Ends the epoch without consensus: each member stops writing, and seals once it has every member's last write. */
  #end: EpochEnd<G>;
  #state: State;
  /** False for a member that was added to a running cluster, until a peer has sent it the state. */
  #hasState: boolean;
  /** Whether the stored record is up to date. */
  #isStored = false;
  #gossipAt: Micros;

  constructor(init: MechanismInit, interval: Micros, image: DurableImage) {
    const writers = new Writers(init);
    const bytes = image.get(RECORD);
    const stored = bytes === undefined ? undefined : decodeSnapshot(bytes);
    if (stored === null) throw new RangeError('The stored state is corrupt.');

    const { seen, keys }: State = stored?.state ?? { seen: zeroVector(writers.count), keys: new Map() };
    const cut = stored?.cut.started === true ? stored.cut : new FrontierCut(writers.count);
    this.#init = init;
    this.#interval = interval;
    this.#writers = writers;
    this.#state = { seen: writers.padded(seen), keys };
    this.#hasState = stored !== undefined || !writers.isContinued;
    this.#end = new EpochEnd(init.epoch, writers.nodes, writers.self, cut, writers.retired);
    this.#output = new StableOutput(this.#position);
    this.#gossipAt = init.now;
  }

  get #position(): Position<G> {
    const frontier = toRecord(this.#writers.ids, this.#state.seen);
    return { class: 'convergent', epoch: this.#init.epoch, frontier, root: '' };
  }

  get #snapshot(): Uint8Array {
    return encodeSnapshot({ state: this.#state, cut: this.#end.cut });
  }

  /** Handles a batch of inputs, and returns the disk writes, messages and outcomes that the host must carry out. */
  step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    for (const input of inputs) {
      if (input.t === 'message') this.#receive(input.from, input.bytes);
      else if (input.t === 'durable') this.#output.durable(input.token);
      else if ('ticket' in input) this.#serve(input);
    }
    if (this.#hasState) this.#storeAndSend(now);
    return this.#output.take(this.#position);
  }

  #serve(input: Extract<Input<G>, { ticket: Ticket }>): void {
    const { ticket } = input;
    this.#output.open(ticket);
    if (!this.#hasState) return this.#output.reject(ticket, 'no-quorum');

    if (input.t === 'read') {
      const values = valuesOf(this.#state, input.key);
      this.#output.resolve(ticket, { kind: 'values', position: this.#position, values });
    } else if (input.t === 'propose' && (input.op.kind === 'put' || input.op.kind === 'delete')) {
      const { op } = input;
      if (!this.#writeOrReject(ticket, [{ key: op.key, values: op.kind === 'put' ? [op.value] : [] }])) return;
      this.#output.resolve(ticket, { kind: 'committed', position: this.#position });
    } else if (input.t === 'request') {
      const plan = planRequest(this.#state, input.request);
      if (plan === null) return this.#output.reject(ticket, 'invalid', 'The value must be text or valid base64.');
      if (plan.entries !== undefined && !this.#writeOrReject(ticket, plan.entries)) return;
      this.#output.resolve(ticket, { kind: 'result', position: this.#position, result: plan.result });
    } else if (input.t === 'stop') {
      this.#end.stop(this.#output, input, this.#state.seen);
      this.#isStored = false;
    } else {
      this.#output.reject(ticket, 'unsupported');
    }
  }

  /** Writes all entries and returns true, or rejects the request. */
  #writeOrReject(ticket: Ticket, entries: readonly KeyedValues[]): boolean {
    const next = withEntries(this.#state, this.#writers.self, entries);
    const keyProblem = entries.map(({ key }) => validateKey(key)).find((problem) => problem !== null);
    // A merge may exceed the limit, and deletes must work even then.
    const isFull = entries.some(({ values }) => values.length > 0) && sizeOf(entriesOf(next)) > MAX_STATE_BYTES;
    if (this.#end.frozen) this.#output.reject(ticket, 'sealed');
    else if (keyProblem !== undefined) this.#output.reject(ticket, keyProblem);
    else if (isFull) this.#output.reject(ticket, 'full', `The state is limited to ${MAX_STATE_BYTES} bytes.`);
    else this.#replaceState(next, this.#init.self);
    return this.#state === next;
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    const peer = this.#writers.indexOf(from);
    const snapshot = decodeSnapshot(bytes);
    if (peer < 0 || snapshot?.state.seen.length !== this.#writers.count) return;

    const { state, cut } = snapshot;
    if (!this.#hasState) this.#replaceState(state, from);
    const hasLearned = this.#end.learn(peer, cut, this.#state.seen);
    if (hasLearned) this.#isStored = false;
    if (!covers(this.#state.seen, state.seen) && this.#end.admits(state.seen))
      this.#replaceState(merge(this.#state, state), from);
  }

  /**
   * Adopts the next state, and delivers a decision for each changed key. The host builds watches on those decisions.
   */
  #replaceState(next: State, proposer: NodeId): void {
    const changed = changedKeys(this.#state, next);
    this.#state = next;
    this.#hasState = true;
    this.#isStored = false;
    const common = { position: this.#position, proposer, session: 0, sequence: 0, certificate: new Uint8Array() };
    for (const key of changed) {
      const values = valuesOf(next, key);
      const change = values.length === 0 ? 'delete' : 'update';
      const value = values.at(-1) ?? new Uint8Array();
      this.#output.deliver({ ...common, key, value, ...(values.length !== 1 && { change }) });
    }
  }

  /**
   * Seals the epoch if it is complete, stores the state if it has changed, and broadcasts the state when that is due.
   */
  #storeAndSend(now: Micros): void {
    const hasSealed = this.#end.settle(this.#output, this.#state.seen, () => ({
      position: this.#position,
      state: encodeFinalState(STATE_FORMAT, entriesOf(this.#state)),
    }));
    if (hasSealed || !this.#isStored) this.#output.put(RECORD, this.#snapshot);
    this.#isStored = true;
    if (now < this.#gossipAt && !hasSealed) return;
    this.#output.send('all', this.#snapshot, 'bulk');
    this.#gossipAt = now + this.#interval;
  }

  nextDeadline(): Micros | null {
    return this.#hasState ? this.#gossipAt : null;
  }

  status(): Status<G> {
    const ready = this.#hasState && !this.#end.frozen;
    const detail = { keys: this.#state.keys.size };
    return { role: 'replica', leader: null, term: 0, position: this.#output.position, ready, detail };
  }

  /** Hashes all state that affects later steps. Add every new field here and in `clone`. */
  fingerprint(): Uint8Array {
    const state = new StateWriter();
    state.data([this.#snapshot, this.#hasState, this.#isStored, this.#gossipAt]);
    this.#output.writeTo(state);
    this.#end.writeTo(state);
    return state.digest();
  }

  clone(): Replica {
    const copy = new Replica(this.#init, this.#interval, new Map());
    copy.#output = this.#output.clone();
    copy.#end = this.#end.clone();
    copy.#state = this.#state;
    copy.#hasState = this.#hasState;
    copy.#isStored = this.#isStored;
    copy.#gossipAt = this.#gossipAt;
    return copy;
  }
}

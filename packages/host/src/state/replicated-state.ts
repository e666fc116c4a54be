import { AbiReader, AbiWriter, type Decision } from '@hypersync/interface';
import { isOffer, OfferCollector } from './state-offers.ts';
import { DedupTable, type OperationResult } from './dedup-table.ts';
import { UNCHANGED } from './key-value.ts';
import { BuiltInMachine, type StateMachine } from './state-machine.ts';

/** Limit on the remembered results of a state that is saved in checkpoints, each of which includes them all. */
const CHECKPOINTED_RESULT_BYTES = 8 * 1024 * 1024;

type Applied = Pick<Decision, 'session' | 'sequence' | 'value'> & Partial<Pick<Decision, 'proposer'>>;

/**
 * Wraps a state machine with its applied index and deduplication table. Mechanisms detect retries only for a limited
 * time and within one epoch; this layer makes an operation take effect once across epochs.
 */
export class ReplicatedState {
  /** It changes only when a raised feature version converts the built-in state. */
  machine: StateMachine;
  #epoch = 0;
  #applied = 0;
  #dedup = new DedupTable();
  #offers: OfferCollector | null = null;
  /**
   * Whether this epoch started with state offers. Chunks of other offers keep arriving after one has won, and must be
   * skipped.
   */
  #expectsOffers = false;
  #isLoading = false;

  constructor(machine: StateMachine) {
    this.machine = machine;
  }

  /** The index of the last applied decision of this epoch; initially 0. */
  get applied(): number {
    return this.#applied;
  }

  /** Starts a new epoch, whose decisions are indexed from 1 again. The state is kept. */
  enter(epoch: number): void {
    this.#epoch = epoch;
    this.#applied = 0;
  }

  /**
   * Takes the initial state from the offers in the epoch's first decisions. Until one is complete, other decisions have
   * no effect.
   */
  awaitOffer(): void {
    this.#offers = new OfferCollector();
    this.#expectsOffers = true;
  }

  /** False while waiting for a complete state offer or for a checkpoint. */
  get complete(): boolean {
    return this.#offers === null && !this.#isLoading;
  }

  get isLoading(): boolean {
    return this.#isLoading;
  }

  /** Marks the state as unavailable until `resume`. */
  awaitCheckpoint(): void {
    this.#isLoading = true;
  }

  /** Continues from a checkpoint that the machine has loaded, with its last decision and its deduplication table. */
  resume(index: number, dedup: Uint8Array): void {
    this.#adopt(index, DedupTable.read(new AbiReader(dedup, true), CHECKPOINTED_RESULT_BYTES));
    this.#isLoading = false;
  }

  encodeDedupTable(): Uint8Array {
    const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
    this.#dedup.write(writer);
    return writer.written();
  }

  /**
   * Applies the next decision. Returns false if it changed nothing, as with a duplicate or a failed comparison.
   *
   * @throws RangeError if `index` is not the next index.
   */
  apply(index: number, decision: Applied): boolean {
    if (index !== this.#applied + 1) throw new RangeError(`expected decision ${this.#applied + 1} but got ${index}`);
    const applied = this.#perform(index, decision);
    // Advance only now. If the state machine threw, the decision is delivered again after the restart.
    this.#applied = index;
    return applied;
  }

  #perform(index: number, decision: Applied): boolean {
    const { session, sequence, value } = decision;
    if (this.#offers !== null) this.#collectOffer(this.#offers, session, value);
    else if (!(this.#expectsOffers && isOffer(value)) && this.#dedup.find(session, sequence) === undefined)
      return this.#change(index, decision);
    return false;
  }

  #change(index: number, { session, sequence, value, proposer = '' }: Applied): boolean {
    if (this.machine instanceof BuiltInMachine) {
      const result = this.machine.decide(value, proposer);
      this.#dedup.record(session, sequence, result, performance.now());
      return this.machine.tookEffect(result);
    }
    // Copy into a buffer of its own. A view would keep the plugin's whole reply alive, and a pooled Buffer would keep
    // its pool alive.
    const command = this.machine.borrows === true ? value : Buffer.from(new Uint8Array(value).buffer);
    const answer = this.machine.apply(command, { epoch: this.#epoch, index });
    this.#dedup.record(session, sequence, answer, performance.now());
    return answer !== UNCHANGED;
  }

  /** Returns the result of an applied operation; null if it had none or has been evicted. */
  answer(session: number, sequence: number): OperationResult {
    return this.#dedup.find(session, sequence) ?? null;
  }

  /** Whether a duplicate would be detected for an operation first sent at `since` (`performance.now()`). */
  canDeduplicate(since: number, session?: { readonly id: number; readonly sequence: number }): boolean {
    if (since >= this.#dedup.evictedUntil) return true;
    return session !== undefined && this.#dedup.find(session.id, session.sequence) !== undefined;
  }

  snapshot(): Uint8Array {
    const state = this.machine.snapshot();
    if (!(state instanceof Uint8Array))
      throw new TypeError("the state machine's snapshot() did not return a Uint8Array");
    const head = new AbiWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
    this.#dedup.write(head);
    head.uint(state.length);
    // The format is the deduplication table, the state's length and the state. Copy the state once, into a dedicated
    // buffer.
    const snapshot = new Uint8Array(head.length + state.length);
    snapshot.set(head.written());
    snapshot.set(state, head.length);
    return snapshot;
  }

  /**
   * Replaces the state with a snapshot.
   *
   * @param index The last decision that the snapshot includes; 0 at the start of an epoch.
   * @throws RangeError if the snapshot is malformed.
   */
  restore(index: number, snapshot: Uint8Array): void {
    const reader = new AbiReader(snapshot, true);
    const dedup = DedupTable.read(reader);
    const state = reader.bytes();
    reader.end();
    this.machine.restore(state);
    this.#adopt(index, dedup);
  }

  #adopt(index: number, dedup: DedupTable): void {
    dedup.evictedUntil = this.#dedup.evictedUntil;
    this.#dedup = dedup;
    this.#applied = index;
    this.#offers = null;
  }

  /** @deprecated Use {@link awaitOffer}. */
  await(): void {
    this.awaitOffer();
  }

  /** @deprecated Use {@link canDeduplicate}. */
  recognises(since: number, session?: { readonly id: number; readonly sequence: number }): boolean {
    return this.canDeduplicate(since, session);
  }

  #collectOffer(offers: OfferCollector, session: number, value: Uint8Array): void {
    const entries = offers.take(session, value);
    if (entries === null) return;
    this.machine.load?.(entries);
    this.#offers = null;
  }
}

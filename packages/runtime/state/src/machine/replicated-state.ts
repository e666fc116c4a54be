import { hash } from 'node:crypto';
import { invariant } from '@hypersync/base';
import { AbiReader, AbiWriter, type Decision, type NodeId } from '@hypersync/interface';
import { FEATURES, hasFeature } from '@hypersync/kv-model';
import { Application } from './application.ts';
import { isOffer, OfferCollector } from './state-offers.ts';
import { DedupTable, type OperationResult, type Provenance } from './dedup-table.ts';
import { UNCHANGED } from './key-value.ts';
import type { PackedWrite } from './packed-entry.ts';
import { ResultDigests } from './result-digests.ts';
import { BuiltInMachine, isResult, type Machine } from './state-machine.ts';
import { complete, type Work } from './work.ts';

/** Limit on the remembered results of a state that is saved in checkpoints, each of which includes them all. */
const CHECKPOINTED_RESULT_BYTES = 8 * 1024 * 1024;

type Applied = PackedWrite & Partial<Pick<Decision, 'proposer'>>;

/** An entry of the mechanism's log, with the callbacks for applying it. */
export interface LogEntry {
  readonly index: number;
  readonly proposer: NodeId;
  readonly writes: readonly PackedWrite[];
  /** Called after each decision. */
  readonly decided: (write: PackedWrite, applied: boolean) => void;
  /** Returns work that belongs to the entry and follows its writes, if there is any. */
  readonly finish?: () => Work | null;
  /** Whether the caller waits for the promises that the work yields. */
  readonly canPause?: boolean;
}

/**
 * Wraps a state machine with its applied index and deduplication table. Mechanisms detect retries only for a limited
 * time and within one epoch; this layer makes an operation take effect once across epochs.
 *
 * The mechanism numbers log entries, and applications see numbered decisions. A packed entry holds several decisions,
 * so this layer counts them itself. Both numbers start at 1 in each epoch, and they are equal in an epoch without
 * packing.
 */
export class ReplicatedState {
  /** The state machine. It is replaced only when a raised feature version converts the built-in state. */
  machine: Machine;
  /** Null for a built-in machine, whose whole state is cheap to compare. */
  results: ResultDigests | null = null;
  /** Whether to remember the provenance of each request, which costs a hash. All members of an epoch must agree. */
  keepsProvenance = false;
  #epoch = 0;
  #isPacking = false;
  #featureVersion = 1;
  #applied = 0;
  #logIndex = 0;
  /** How many writes of the next entry are done, because the state machine threw in the middle of it. */
  #entryOffset = 0;
  /**
   * The work on the next entry, once it has begun. The work survives a stop of the mechanism, which then delivers the
   * entry again.
   */
  #entry: Work | null = null;
  #dedup = new DedupTable();
  #offers: OfferCollector | null = null;
  /**
   * Whether this epoch started with state offers. Chunks of other offers keep arriving after one has won, and must be
   * skipped.
   */
  #expectsOffers = false;
  #isLoading = false;

  constructor(machine: Machine) {
    this.machine = machine;
  }

  /** The index of the last applied decision of this epoch; initially 0. */
  get applied(): number {
    return this.#applied;
  }

  /** The mechanism's index of the last applied log entry of this epoch; initially 0. */
  get logIndex(): number {
    return this.#logIndex;
  }

  /** Whether the state is exactly that after the entry at `logIndex`, with no part of the next one applied. */
  get isBetweenEntries(): boolean {
    return this.#entryOffset === 0 && this.#entry === null;
  }

  /** Whether the log of this epoch may have packed entries. */
  get isPacking(): boolean {
    return this.#isPacking;
  }

  /** Starts a new epoch, whose decisions are indexed from 1 again. The state is kept. */
  enter(epoch: number, isPacking = false, featureVersion: number = isPacking ? FEATURES.packedEntries : 1): void {
    if (hasFeature(featureVersion, 'retryWindow') && !hasFeature(this.#featureVersion, 'retryWindow'))
      this.#dedup = DedupTable.read(new AbiReader(this.encodeDedupTable(), true), undefined, featureVersion);
    this.#featureVersion = featureVersion;
    this.#epoch = epoch;
    this.#isPacking = isPacking;
    this.#applied = this.#logIndex = 0;
    this.#restartResults();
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

  /** Continues from a checkpoint that the machine has loaded, with its last log entry and its deduplication table. */
  resume(index: number, encoded: Uint8Array): void {
    const reader = new AbiReader(encoded, true);
    const dedup = DedupTable.read(reader, CHECKPOINTED_RESULT_BYTES, this.#featureVersion);
    this.#adopt(index, readNumbering(reader, index, dedup), dedup);
    this.#isLoading = false;
  }

  encodeDedupTable(): Uint8Array {
    const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
    this.#dedup.write(writer);
    this.#writeNumbering(writer);
    return writer.written();
  }

  /**
   * Encodes the deduplication table for a backup or a restore. It has no results, so it is the same on members whose
   * states differ.
   *
   * @param saved The table of another cluster's backup, to which this one is added.
   * @throws RangeError if `saved` is malformed.
   */
  encodeOperations(saved: Uint8Array | null = null): Uint8Array {
    const table = DedupTable.read(
      new AbiReader(saved ?? this.encodeDedupTable(), true),
      undefined,
      this.#featureVersion,
    );
    table.reduceToOperations(saved === null ? null : this.#dedup);
    const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
    table.write(writer);
    return writer.written();
  }

  /**
   * Applies the next log entry, which holds one write. Returns false if it changed nothing, as with a duplicate or a
   * failed comparison.
   *
   * @throws RangeError if `index` is not the next index.
   */
  apply(index: number, decision: Applied): boolean {
    let changed = false;
    this.applyEntry(index, decision.proposer ?? '', [decision], (_, applied) => (changed = applied));
    return changed;
  }

  /**
   * Applies the writes of the next log entry, and calls `decided` after each decision. A write that has already been
   * decided in this epoch is left out. A mechanism does that for a retry, but it cannot see into packed entries.
   *
   * @throws RangeError if `index` is not the next index.
   */
  applyEntry(index: number, proposer: NodeId, writes: readonly PackedWrite[], decided: LogEntry['decided']): void {
    complete(this.applyInSteps({ index, proposer, writes, decided }));
  }

  /**
   * Like `applyEntry`, but it can pause. If it is abandoned during a pause, the next call for the same entry continues
   * from there.
   */
  *applyInSteps(entry: LogEntry): Work {
    const { index } = entry;
    if (index !== this.#logIndex + 1) throw new RangeError(`expected decision ${this.#logIndex + 1} but got ${index}`);
    try {
      yield* (this.#entry ??= this.#applyWrites(entry));
    } finally {
      this.#entry = null;
    }
    invariant(index === this.#logIndex + 1, 'the state is not replaced during an entry', {
      index,
      applied: this.#logIndex,
    });
    this.#entryOffset = 0;
    this.#logIndex = index;
  }

  *#applyWrites({ proposer, writes, decided, finish, canPause }: LogEntry): Work {
    const { machine } = this;
    const now = performance.now();
    while (this.#entryOffset < writes.length) {
      if (this.#entryOffset > 0) yield;
      if (canPause === true && machine instanceof Application) while (machine.copying !== null) yield machine.copying;
      const write = writes[this.#entryOffset]!;
      const { session, sequence, value } = write;
      if (this.indexOf(session, sequence) > 0) {
        this.#entryOffset++;
        continue;
      }
      let result: OperationResult | undefined;
      if (this.#offers !== null) this.#collectOffer(this.#offers, session, value);
      else if (!(this.#expectsOffers && isOffer(value)) && this.#dedup.find(session, sequence) === undefined) {
        const begun =
          machine instanceof BuiltInMachine
            ? machine.begin(value, proposer)
            : machine.apply(value, { epoch: this.#epoch, index: this.#applied + 1 });
        result = isResult(begun) ? begun : yield* begun;
      }
      const applied = result !== undefined && this.#record(write, result, now);
      this.results?.add(value, result);
      this.#applied++;
      if (this.#isPacking) this.#dedup.setIndex(session, sequence, this.#applied);
      // Advance only now. If the state machine threw, the entry is delivered again after the restart.
      this.#entryOffset++;
      decided(write, applied);
    }
    yield* finish?.() ?? [];
  }

  /** Whether a log entry only makes the members take a checkpoint of an application's state. */
  asksForCheckpoint(value: Uint8Array): boolean {
    return this.machine instanceof Application && this.machine.asksForCheckpoint(value);
  }

  /** Remembers a result, and returns whether its write took effect. */
  #record({ session, sequence, value }: PackedWrite, result: OperationResult, now: number): boolean {
    const { machine } = this;
    this.#dedup.record(session, sequence, result, now);
    const tookEffect = machine instanceof BuiltInMachine ? machine.tookEffect(result) : result !== UNCHANGED;
    if (this.keepsProvenance) {
      const digest = hash('sha256', machine instanceof BuiltInMachine ? machine.requestIn(value) : value, 'latin1');
      this.#dedup.setProvenance(session, sequence, {
        digest,
        epoch: this.#epoch,
        index: this.#applied + 1,
        tookEffect,
      });
    }
    return tookEffect;
  }

  /** Returns null unless the operation is remembered, and was applied in an epoch that keeps provenances. */
  provenanceOf(session: number, sequence: number): Provenance | null {
    return this.#dedup.provenanceOf(session, sequence);
  }

  /** Returns the sequence number of the bound operation that differs from this one at most in its checksum. */
  findBound(session: number, sequence: number): number | undefined {
    return this.#dedup.findBound(session, sequence);
  }

  /** In an epoch with packing, returns the index of an operation's decision, or 0 if none is known. */
  indexOf(session: number, sequence: number): number {
    return this.#dedup.indexOf(session, sequence);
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
    const head = new AbiWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
    this.#dedup.write(head);
    head.uint(state.length);
    const tail = new AbiWriter(Number.MAX_SAFE_INTEGER);
    this.#writeNumbering(tail);
    // The format is the deduplication table, the state's length, the state and the numbering. Copy the state once, into
    // a dedicated buffer.
    const snapshot = new Uint8Array(head.length + state.length + tail.length);
    snapshot.set(head.written());
    snapshot.set(state, head.length);
    snapshot.set(tail.written(), head.length + state.length);
    return snapshot;
  }

  /**
   * Replaces the state with a snapshot.
   *
   * @param index The last log entry that the snapshot includes; 0 at the start of an epoch.
   * @throws RangeError if the snapshot is malformed.
   */
  restore(index: number, snapshot: Uint8Array): void {
    const reader = new AbiReader(snapshot, true);
    const dedup = DedupTable.read(reader, undefined, this.#featureVersion);
    const state = reader.bytes();
    const applied = readNumbering(reader, index, dedup);
    this.machine.restore(state);
    this.#adopt(index, applied, dedup);
  }

  /**
   * Encodes the number of decisions and the index of each remembered operation, if entries may be packed. The
   * operations' provenances follow, from feature version 6 on.
   */
  #writeNumbering(writer: AbiWriter): void {
    if (!this.#isPacking) return;
    writer.uint(this.#applied);
    this.#dedup.writeIndexes(writer);
    if (hasFeature(this.#featureVersion, 'receipts')) this.#dedup.writeProvenances(writer);
  }

  #adopt(index: number, applied: number, dedup: DedupTable): void {
    dedup.evictedUntil = this.#dedup.evictedUntil;
    this.#dedup = dedup;
    this.#applied = applied;
    this.#logIndex = index;
    this.#entryOffset = 0;
    this.#entry = null;
    this.#offers = null;
    this.#restartResults();
  }

  #restartResults(): void {
    if (this.machine instanceof Application) this.results = new ResultDigests(this.#applied);
  }

  #collectOffer(offers: OfferCollector, session: number, value: Uint8Array): void {
    const entries = offers.take(session, value);
    if (entries === null) return;
    this.machine.load?.(entries);
    this.#offers = null;
  }
}

/**
 * Reads the rest of a snapshot that was taken after the log entry `index`, and returns the number of decisions up to
 * there. At the start of an epoch the numbering is that of the previous one, so only the provenances are kept.
 */
function readNumbering(reader: AbiReader, index: number, dedup: DedupTable): number {
  if (reader.atEnd || (index === 0 && dedup.wasConverted)) return index;
  const applied = reader.uint();
  dedup.readIndexes(reader);
  if (!reader.atEnd) dedup.readProvenances(reader);
  reader.end();
  if (index > 0) return applied;
  dedup.resetIndexes();
  return 0;
}

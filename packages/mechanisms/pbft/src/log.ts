import { invariant, type Ledger, type StateWriter } from '@hypersync/consensus-kit';
import type { Batch } from './wire/batch.ts';
import type { Certificate, Commit, StableCheckpoint } from './wire/statements.ts';

/** An executed batch. */
export interface LogEntry {
  readonly number: number;
  readonly batch: Batch;
  /** Hash chain of the log up to and including this entry. */
  readonly chain: Uint8Array;
  /** Index of the last decision in or before this batch. */
  readonly endIndex: number;
  /** The commit certificate; null with channel authentication, or if something else confirmed the batch. */
  readonly commit: Certificate<Commit> | null;
}

/** The state after a sequence number: the log's hash chain, the operation log and the committed accusations. */
export interface Savepoint {
  readonly number: number;
  readonly chain: Uint8Array;
  readonly ledger: Ledger;
  readonly decided: Uint8Array;
}

/** Number of checkpoint certificates kept after log truncation, for forensics. */
const KEPT_PROOFS = 16;

/** The contiguous log of executed batches and its stable checkpoint certificates, kept for lagging replicas. */
export class ExecutedLog {
  #entries: LogEntry[] = [];
  #proofs: StableCheckpoint[] = [];
  /** Sequence number and hash chain before the first entry. */
  #floor: { readonly number: number; readonly chain: Uint8Array };

  constructor(number: number, chain: Uint8Array) {
    this.#floor = { number, chain };
  }

  /** Stable checkpoint certificates, oldest first: all above the floor and a few below it. */
  get proofs(): readonly StableCheckpoint[] {
    return this.#proofs;
  }

  get entries(): readonly LogEntry[] {
    return this.#entries;
  }

  /** Returns the entries after `number`, which must not be below the floor. */
  after(number: number): readonly LogEntry[] {
    return this.#entries.slice(number - this.#floor.number);
  }

  /** The sequence number before the first entry. A replica that has executed less needs a snapshot. */
  get floor(): number {
    return this.#floor.number;
  }

  /** The last executed sequence number. */
  get executed(): number {
    return this.#floor.number + this.#entries.length;
  }

  get chain(): Uint8Array {
    return this.#entries.at(-1)?.chain ?? this.#floor.chain;
  }

  at(number: number): LogEntry | undefined {
    return this.#entries[number - this.#floor.number - 1];
  }

  chainAt(number: number): Uint8Array | undefined {
    return number === this.#floor.number ? this.#floor.chain : this.at(number)?.chain;
  }

  append(entry: LogEntry): void {
    const { executed } = this;
    invariant(entry.number === executed + 1, 'batches are executed in sequence', { executed, next: entry.number });
    this.#entries.push(entry);
  }

  /** Adds a certificate. Certificates must be added in ascending order. */
  addProof(proof: StableCheckpoint): void {
    this.#proofs.push(proof);
  }

  /** Returns the highest stable checkpoint in (`number`, `number + reach`] whose entry is in the log, or null. */
  proofAbove(number: number, reach: number): StableCheckpoint | null {
    const open = this.#proofs.filter(({ statement }) => statement.number > number);
    return open.findLast(({ statement }) => statement.number <= number + reach && this.at(statement.number)) ?? null;
  }

  /**
   * Returns the lowest sequence number such that the entries after it, up to `last`, have at most `maxBytes`. If all
   * entries up to `last` fit, returns 0 and not the floor.
   */
  reachBack(last: number, maxBytes: number): number {
    let bytes = 0;
    for (let number = last; number > this.#floor.number; number--) {
      bytes += this.at(number)?.batch.size ?? 0;
      if (bytes > maxBytes) return number;
    }
    return 0;
  }

  /** Removes and returns the entries up to and including `number`. */
  trim(number: number): readonly LogEntry[] {
    const chain = this.chainAt(number);
    if (number <= this.#floor.number || chain === undefined) return [];
    const gone = this.#entries.splice(0, number - this.#floor.number);
    this.#floor = { number, chain };
    const dispensable = this.#proofs.length - KEPT_PROOFS;
    this.#proofs = this.#proofs.filter(({ statement }, i) => statement.number > number || i >= dispensable);
    return gone;
  }

  /** Restarts the log after a snapshot and returns the removed entries. */
  reset(number: number, chain: Uint8Array): readonly LogEntry[] {
    invariant(number >= this.executed, 'a snapshot never replaces newer batches', { number, executed: this.executed });
    const gone = this.#entries;
    this.#entries = [];
    this.#floor = { number, chain };
    return gone;
  }

  clone(): ExecutedLog {
    const copy = new ExecutedLog(this.#floor.number, this.#floor.chain);
    copy.#entries = [...this.#entries];
    copy.#proofs = [...this.#proofs];
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#floor.number, this.executed, this.chain, this.#proofs.map(({ key }) => key)]);
  }
}

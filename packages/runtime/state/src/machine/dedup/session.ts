import type { AbiReader, AbiWriter } from '@hypersync/interface';

/** Operations remembered per session, which is the most that a client may have in flight. */
export const SESSION_DEPTH = 16;

/** What a state machine has returned for an operation; null if it returned nothing. */
export type OperationResult = Uint8Array | null;

/** What a member needs, besides the result, to testify that it has applied a request. */
export interface Provenance {
  /** The SHA-256 of the request, with one character for each byte. */
  readonly digest: string;
  /** The position of the decision that applied the request. */
  readonly epoch: number;
  readonly index: number;
  readonly tookEffect: boolean;
}

type Visitor = (sequence: number, answer: OperationResult, stamp: number) => void;

/**
 * A session's latest operations, sorted by sequence number, and its links in the LRU list. Parallel arrays avoid one
 * long-lived object per operation. They are rings, so that the next operation of a full session moves no other.
 */
export class Session {
  readonly id: number;
  /** Sessions with the same ID and different owners are unrelated. */
  readonly owner: number;
  readonly #sequences: number[] = [];
  readonly #answers: OperationResult[] = [];
  /** The index of each operation's decision in the current epoch; 0 if it was decided in an earlier one. */
  readonly #indexes: number[] = [];
  /** For each operation, the value of the table's operation counter when it was recorded. */
  readonly #stamps: number[] = [];
  /** Null unless the operation was applied under a Byzantine mechanism. */
  readonly #provenances: (Provenance | null)[] = [];
  /** The slot of the oldest operation. It is 0 unless the session is full. */
  #first = 0;
  /** Operations up to this sequence number may have been dropped. */
  floor = -1;
  /** The time of last use (`performance.now()`). It is local and not part of the replicated state. */
  usedAt = Number.NEGATIVE_INFINITY;
  older: Session = this;
  newer: Session = this;

  constructor(id: number, owner: number) {
    this.id = id;
    this.owner = owner;
  }

  get size(): number {
    return this.#sequences.length;
  }

  get isFull(): boolean {
    return this.#sequences.length === SESSION_DEPTH;
  }

  /** Returns an operation's result, or undefined if the session does not hold the operation. */
  answerOf(sequence: number): OperationResult | undefined {
    const at = this.#findSlot(sequence);
    return at < 0 ? undefined : this.#answers[at];
  }

  /** Returns the index of an operation's decision, or undefined if the session does not hold the operation. */
  indexOf(sequence: number): number | undefined {
    const at = this.#findSlot(sequence);
    return at < 0 ? undefined : this.#indexes[at];
  }

  provenanceOf(sequence: number): Provenance | null {
    return this.#provenances[this.#findSlot(sequence)] ?? null;
  }

  setProvenance(sequence: number, provenance: Provenance | null): void {
    const at = this.#findSlot(sequence);
    if (at >= 0) this.#provenances[at] = provenance;
  }

  setAnswer(sequence: number, answer: OperationResult): void {
    const at = this.#findSlot(sequence);
    if (at >= 0) this.#answers[at] = answer;
  }

  setIndex(sequence: number, index: number): void {
    const at = this.#findSlot(sequence);
    if (at >= 0) this.#indexes[at] = index;
  }

  /** Visits the operations in the order of their sequence numbers. */
  forEach(visit: Visitor): void {
    for (let rank = 0; rank < this.size; rank++) {
      const at = this.#slot(rank);
      visit(this.#sequences[at]!, this.#answers[at]!, this.#stamps[at]!);
    }
  }

  /** Returns the nearest sequence number on either side of `sequence` that matches it, if there is one. */
  findNeighbor(sequence: number, matches: (sequence: number, neighbor: number) => boolean): number | undefined {
    const rank = this.#rankAtOrBefore(sequence);
    if (rank >= 0 && matches(sequence, this.#sequenceAt(rank))) return this.#sequenceAt(rank);
    return rank + 1 < this.size && matches(sequence, this.#sequenceAt(rank + 1))
      ? this.#sequenceAt(rank + 1)
      : undefined;
  }

  /** Whether the session is full of later operations. */
  isFullAbove(sequence: number): boolean {
    return this.isFull && sequence < this.#sequenceAt(0);
  }

  /** Returns the slot of the operation with this rank in the order of sequence numbers. */
  #slot(rank: number): number {
    return (this.#first + rank) % SESSION_DEPTH;
  }

  #sequenceAt(rank: number): number {
    return this.#sequences[this.#slot(rank)]!;
  }

  /** Returns the slot of an operation, or -1. */
  #findSlot(sequence: number): number {
    const rank = this.#rankAtOrBefore(sequence);
    return rank >= 0 && this.#sequenceAt(rank) === sequence ? this.#slot(rank) : -1;
  }

  /** Returns the rank of the last operation with at most this sequence number, or -1. It is usually the latest. */
  #rankAtOrBefore(sequence: number): number {
    let rank = this.size - 1;
    while (rank >= 0 && this.#sequenceAt(rank) > sequence) rank--;
    return rank;
  }

  /** Whether an operation is so old that the session would no longer hold it if it had been decided. */
  hasPassed(sequence: number): boolean {
    return sequence <= this.floor || this.isFullAbove(sequence);
  }

  /**
   * Adds an operation that the session has not passed, in place of the oldest one if the session is full.
   * @returns The result of the operation that it replaces, if any.
   */
  add(sequence: number, answer: OperationResult, stamp: number): OperationResult | undefined {
    const replaced = this.isFull ? this.#answers[this.#first] : undefined;
    let rank = this.size;
    if (this.isFull) {
      this.floor = Math.max(this.floor, this.#sequenceAt(0));
      this.#first = this.#slot(1);
      rank--;
    }
    for (; rank > 0 && this.#sequenceAt(rank - 1) > sequence; rank--)
      this.#move(this.#slot(rank - 1), this.#slot(rank));
    const at = this.#slot(rank);
    this.#sequences[at] = sequence;
    this.#answers[at] = answer;
    this.#indexes[at] = 0;
    this.#stamps[at] = stamp;
    this.#provenances[at] = null;
    return replaced;
  }

  /** Removes the operations with at most this stamp, and returns their results. */
  removeUpTo(stamp: number): OperationResult[] {
    const removed: OperationResult[] = [];
    for (let rank = this.size - 1; rank >= 0; rank--) {
      const at = this.#slot(rank);
      if (this.#stamps[at]! > stamp) continue;
      removed.push(this.#answers[at]!);
      this.#remove(rank);
    }
    return removed;
  }

  writeIndexes(writer: AbiWriter): void {
    for (let rank = 0; rank < this.size; rank++) writer.uint(this.#indexes[this.#slot(rank)]!);
  }

  readIndexes(reader: AbiReader): void {
    for (let rank = 0; rank < this.size; rank++) this.#indexes[this.#slot(rank)] = reader.uint();
  }

  #remove(rank: number): void {
    this.floor = Math.max(this.floor, this.#sequenceAt(rank));
    const columns: unknown[][] = [this.#sequences, this.#answers, this.#indexes, this.#stamps, this.#provenances];
    for (const column of columns) {
      if (this.#first > 0) column.push(...column.splice(0, this.#first));
      column.splice(rank, 1);
    }
    this.#first = 0;
  }

  #move(from: number, to: number): void {
    this.#sequences[to] = this.#sequences[from]!;
    this.#answers[to] = this.#answers[from]!;
    this.#indexes[to] = this.#indexes[from]!;
    this.#stamps[to] = this.#stamps[from]!;
    this.#provenances[to] = this.#provenances[from] ?? null;
  }

  unlink(): void {
    this.older.newer = this.newer;
    this.newer.older = this.older;
  }

  moveBefore(next: Session): void {
    this.unlink();
    this.older = next.older;
    this.newer = next;
    this.older.newer = next.older = this;
  }
}

import type { AbiReader, AbiWriter } from '@hypersync/interface';

/** Operations remembered per session, which is the most that a client may have in flight. */
export const SESSION_DEPTH = 16;

export type OperationResult = Uint8Array | null;

type Visitor = (sequence: number, answer: OperationResult, stamp: number) => void;

/**
 * A session's latest operations, sorted by sequence number, and its links in the LRU list. Parallel arrays avoid one
 * long-lived object per operation.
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
    const at = this.#placeOf(sequence);
    return at < 0 ? undefined : this.#answers[at];
  }

  /** Returns the index of an operation's decision, or undefined if the session does not hold the operation. */
  indexOf(sequence: number): number | undefined {
    const at = this.#placeOf(sequence);
    return at < 0 ? undefined : this.#indexes[at];
  }

  setAnswer(sequence: number, answer: OperationResult): void {
    const at = this.#placeOf(sequence);
    if (at >= 0) this.#answers[at] = answer;
  }

  setIndex(sequence: number, index: number): void {
    const at = this.#placeOf(sequence);
    if (at >= 0) this.#indexes[at] = index;
  }

  /** Visits the operations in the order of their sequence numbers. */
  forEach(visit: Visitor): void {
    for (let at = 0; at < this.size; at++) visit(this.#sequences[at]!, this.#answers[at]!, this.#stamps[at]!);
  }

  /** Whether the nearest sequence number on either side of `sequence` matches it. */
  hasNeighbor(sequence: number, matches: (sequence: number, neighbor: number) => boolean): boolean {
    const at = this.#placeAtOrBefore(sequence);
    if (at >= 0 && matches(sequence, this.#sequences[at]!)) return true;
    return at + 1 < this.size && matches(sequence, this.#sequences[at + 1]!);
  }

  /** Whether the session is full of later operations. */
  isFullAbove(sequence: number): boolean {
    return this.isFull && sequence < this.#sequences[0]!;
  }

  /** Returns where an operation is in the arrays, or -1. */
  #placeOf(sequence: number): number {
    const at = this.#placeAtOrBefore(sequence);
    return at >= 0 && this.#sequences[at] === sequence ? at : -1;
  }

  /** Returns the place of the last operation with at most this sequence number, or -1. It is usually the latest. */
  #placeAtOrBefore(sequence: number): number {
    const sequences = this.#sequences;
    let at = sequences.length - 1;
    while (at >= 0 && sequences[at]! > sequence) at--;
    return at;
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
    const replaced = this.isFull ? this.#answers[0] : undefined;
    const sequences = this.#sequences;
    let at = sequences.length;
    if (at < SESSION_DEPTH) for (; at > 0 && sequences[at - 1]! > sequence; at--) this.#move(at - 1, at);
    else {
      this.floor = Math.max(this.floor, sequences[0]!);
      // Moving in place avoids `shift`, after which the arrays would have to grow again.
      for (at = 0; at + 1 < SESSION_DEPTH && sequences[at + 1]! <= sequence; at++) this.#move(at + 1, at);
    }
    sequences[at] = sequence;
    this.#answers[at] = answer;
    this.#indexes[at] = 0;
    this.#stamps[at] = stamp;
    return replaced;
  }

  /** Removes the operations with at most this stamp, and returns their results. */
  removeUpTo(stamp: number): OperationResult[] {
    const removed: OperationResult[] = [];
    for (let at = this.size - 1; at >= 0; at--) {
      if (this.#stamps[at]! > stamp) continue;
      removed.push(this.#answers[at]!);
      this.#removeAt(at);
    }
    return removed;
  }

  writeIndexes(writer: AbiWriter): void {
    for (const index of this.#indexes) writer.uint(index);
  }

  readIndexes(reader: AbiReader): void {
    for (const at of this.#indexes.keys()) this.#indexes[at] = reader.uint();
  }

  #removeAt(at: number): void {
    this.floor = Math.max(this.floor, this.#sequences[at]!);
    for (const column of [this.#sequences, this.#answers, this.#indexes, this.#stamps]) column.splice(at, 1);
  }

  #move(from: number, to: number): void {
    this.#sequences[to] = this.#sequences[from]!;
    this.#answers[to] = this.#answers[from]!;
    this.#indexes[to] = this.#indexes[from]!;
    this.#stamps[to] = this.#stamps[from]!;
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

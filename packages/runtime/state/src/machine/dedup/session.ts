/** Operations remembered per session, which is the most that a client may have in flight. */
export const SESSION_DEPTH = 16;

export type OperationResult = Uint8Array | null;

/**
 * A session's latest operations, sorted by sequence number, and its links in the LRU list. Parallel arrays avoid one
 * long-lived object per operation.
 */
export class Session {
  readonly id: number;
  /** Sessions with the same ID and different owners are unrelated. */
  readonly owner: number;
  readonly sequences: number[] = [];
  readonly answers: OperationResult[] = [];
  /** The index of each operation's decision in the current epoch; 0 if it was decided in an earlier one. */
  readonly indexes: number[] = [];
  /** For each operation, the value of the table's operation counter when it was recorded. */
  readonly stamps: number[] = [];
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

  get isFull(): boolean {
    return this.sequences.length === SESSION_DEPTH;
  }

  /** Returns where an operation is in the arrays, or -1. */
  placeOf(sequence: number): number {
    const at = this.placeAtOrBefore(sequence);
    return at >= 0 && this.sequences[at] === sequence ? at : -1;
  }

  /** Returns the place of the last operation with at most this sequence number, or -1. It is usually the latest. */
  placeAtOrBefore(sequence: number): number {
    const { sequences } = this;
    let at = sequences.length - 1;
    while (at >= 0 && sequences[at]! > sequence) at--;
    return at;
  }

  /** Whether an operation is so old that the session would no longer hold it if it had been decided. */
  hasPassed(sequence: number): boolean {
    return sequence <= this.floor || (this.isFull && sequence < this.sequences[0]!);
  }

  /** Adds an operation that the session has not passed, in place of the oldest one if the session is full. */
  add(sequence: number, answer: OperationResult, stamp: number): void {
    const { sequences } = this;
    let at = sequences.length;
    if (at < SESSION_DEPTH) for (; at > 0 && sequences[at - 1]! > sequence; at--) this.#move(at - 1, at);
    else {
      this.floor = Math.max(this.floor, sequences[0]!);
      // Moving in place avoids `shift`, after which the arrays would have to grow again.
      for (at = 0; at + 1 < SESSION_DEPTH && sequences[at + 1]! <= sequence; at++) this.#move(at + 1, at);
    }
    sequences[at] = sequence;
    this.answers[at] = answer;
    this.indexes[at] = 0;
    this.stamps[at] = stamp;
  }

  removeAt(at: number): void {
    this.floor = Math.max(this.floor, this.sequences[at]!);
    for (const column of [this.sequences, this.answers, this.indexes, this.stamps]) column.splice(at, 1);
  }

  #move(from: number, to: number): void {
    const { sequences, answers, indexes, stamps } = this;
    sequences[to] = sequences[from]!;
    answers[to] = answers[from]!;
    indexes[to] = indexes[from]!;
    stamps[to] = stamps[from]!;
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

import type { AbiReader, AbiWriter } from '@hypersync/interface';

/** Limit on the operations remembered for all sessions together. */
const MAX_OPERATIONS = 65_536;
/** Operations remembered per session, which is the most that a client may have in flight. */
const SESSION_DEPTH = 16;

export type OperationResult = Uint8Array | null;

/**
 * A session's latest operations, sorted by sequence number, and its links in the LRU list. Parallel arrays avoid one
 * long-lived object per operation.
 */
class Session {
  readonly id: number;
  readonly sequences: number[] = [];
  readonly answers: OperationResult[] = [];
  /** The index of each operation's decision in the current epoch; 0 if it was decided in an earlier one. */
  readonly indexes: number[] = [];
  /** The time of last use (`performance.now()`). It is local and not part of the replicated state. */
  usedAt = Number.NEGATIVE_INFINITY;
  older: Session = this;
  newer: Session = this;

  constructor(id: number) {
    this.id = id;
  }

  /** Returns where an operation is in the arrays, or -1. It is usually new, or the latest. */
  placeOf(sequence: number): number {
    const { sequences } = this;
    let at = sequences.length - 1;
    while (at >= 0 && sequences[at]! > sequence) at--;
    return at >= 0 && sequences[at] === sequence ? at : -1;
  }

  /** Adds an operation, in place of the oldest one if the session is full. Returns the size of the dropped result. */
  add(sequence: number, answer: OperationResult): number {
    const { sequences, answers, indexes } = this;
    let [at, dropped] = [sequences.length, 0];
    if (at < SESSION_DEPTH) for (; at > 0 && sequences[at - 1]! > sequence; at--) this.#move(at - 1, at);
    else if (sequence < sequences[0]!) return answer?.length ?? 0;
    else {
      // Moving in place avoids `shift`, after which the arrays would have to grow again.
      dropped = answers[0]?.length ?? 0;
      for (at = 0; at + 1 < SESSION_DEPTH && sequences[at + 1]! <= sequence; at++) this.#move(at + 1, at);
    }
    sequences[at] = sequence;
    answers[at] = answer;
    indexes[at] = 0;
    return dropped;
  }

  #move(from: number, to: number): void {
    const { sequences, answers, indexes } = this;
    sequences[to] = sequences[from]!;
    answers[to] = answers[from]!;
    indexes[to] = indexes[from]!;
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

/**
 * The results of client operations by session and sequence number, kept across epochs so that a retry has no second
 * effect. A retry can arrive arbitrarily late, so the table is bounded by size instead of time, and evicts the least
 * recently used session. Its contents depend only on the decisions, so they are the same on all members.
 */
export class DedupTable {
  readonly #sessions = new Map<number, Session>();
  /** The sentinel of the circular LRU list, between the most and the least recently used session. */
  readonly #sentinel = new Session(0);
  #lastFound: Session | undefined;
  #count = 0;
  readonly #maxBytes: number;
  #bytes = 0;
  /**
   * The latest time of use of any evicted session. Sessions restored from a snapshot have no known time and do not
   * advance it.
   */
  evictedUntil = Number.NEGATIVE_INFINITY;

  /** @param maxBytes Limit on the total size of the results. */
  constructor(maxBytes = Number.POSITIVE_INFINITY) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Returns an operation's result, or undefined if it is new. An operation older than the session's latest 16 counts as
   * a duplicate with a null result, because its client has moved on.
   */
  find(session: number, sequence: number): OperationResult | undefined {
    const known = this.#sessionOf(session);
    if (known === undefined) return undefined;
    const { sequences, answers } = known;
    const at = known.placeOf(sequence);
    if (at >= 0) return answers[at];
    return sequences.length === SESSION_DEPTH && sequence < sequences[0]! ? null : undefined;
  }

  /** Returns the index of an operation's decision in the current epoch, or 0 if none is known. */
  indexOf(session: number, sequence: number): number {
    const known = this.#sessionOf(session);
    const at = known?.placeOf(sequence) ?? -1;
    return at < 0 ? 0 : known!.indexes[at]!;
  }

  /** Sets the index of an operation's decision, if the table has its result. */
  setIndex(session: number, sequence: number, index: number): void {
    const known = this.#sessionOf(session);
    const at = known?.placeOf(sequence) ?? -1;
    if (at >= 0) known!.indexes[at] = index;
  }

  /** Stores an operation's result. Session 0 means no session and is ignored. */
  record(session: number, sequence: number, answer: OperationResult, now = Number.NEGATIVE_INFINITY): void {
    if (session === 0) return;
    let known = this.#sessionOf(session);
    if (known === undefined) this.#sessions.set(session, (known = new Session(session)));
    if (known.sequences.length < SESSION_DEPTH) this.#count++;
    this.#bytes += (answer?.length ?? 0) - known.add(sequence, answer);
    known.usedAt = now;
    known.moveBefore(this.#sentinel);
    if (this.#count > MAX_OPERATIONS) this.#evictOldest();
    while (this.#bytes > this.#maxBytes && this.#sessions.size > 1) this.#evictOldest();
  }

  /** Encodes the table for a snapshot, least recently used session first. */
  write(writer: AbiWriter): void {
    writer.uint(this.#sessions.size);
    for (let known = this.#sentinel.newer; known !== this.#sentinel; known = known.newer) {
      writer.uint(known.id);
      writer.uint(known.sequences.length);
      for (let at = 0; at < known.answers.length; at++) {
        const answer = known.answers[at]!;
        writer.uint(known.sequences[at]!);
        writer.flag(answer !== null);
        if (answer !== null) writer.bytes(answer);
      }
    }
  }

  static read(reader: AbiReader, maxBytes?: number, _featureVersion?: number): DedupTable {
    const answers = new DedupTable(maxBytes);
    reader.list(() => {
      const session = reader.uint();
      reader.list(() => answers.record(session, reader.uint(), reader.flag() ? reader.bytes() : null));
    });
    return answers;
  }

  /** Encodes the operations' indexes, in the order of `write`. */
  writeIndexes(writer: AbiWriter): void {
    for (let known = this.#sentinel.newer; known !== this.#sentinel; known = known.newer)
      for (const index of known.indexes) writer.uint(index);
  }

  readIndexes(reader: AbiReader): void {
    for (let known = this.#sentinel.newer; known !== this.#sentinel; known = known.newer)
      for (const at of known.indexes.keys()) known.indexes[at] = reader.uint();
  }

  /** One operation needs several lookups in a row, and hashing a 48-bit ID is the larger part of each. */
  #sessionOf(id: number): Session | undefined {
    return this.#lastFound?.id === id ? this.#lastFound : (this.#lastFound = this.#sessions.get(id));
  }

  #evictOldest(): void {
    const oldest = this.#sentinel.newer;
    this.#lastFound = undefined;
    this.evictedUntil = Math.max(this.evictedUntil, oldest.usedAt);
    oldest.unlink();
    this.#sessions.delete(oldest.id);
    this.#count -= oldest.sequences.length;
    for (const answer of oldest.answers) this.#bytes -= answer?.length ?? 0;
  }
}

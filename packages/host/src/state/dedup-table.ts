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
    const index = sequences.indexOf(sequence);
    if (index >= 0) return answers[index];
    return sequences.length === SESSION_DEPTH && sequence < sequences[0]! ? null : undefined;
  }

  /** Returns the index of an operation's decision in the current epoch, or 0 if none is known. */
  indexOf(session: number, sequence: number): number {
    const known = this.#sessionOf(session);
    const at = known?.sequences.lastIndexOf(sequence) ?? -1;
    return at < 0 ? 0 : known!.indexes[at]!;
  }

  /** Sets the index of an operation's decision, if the table has its result. */
  setIndex(session: number, sequence: number, index: number): void {
    const known = this.#sessionOf(session);
    const at = known?.sequences.lastIndexOf(sequence) ?? -1;
    if (at >= 0) known!.indexes[at] = index;
  }

  /** Stores an operation's result. Session 0 means no session and is ignored. */
  record(session: number, sequence: number, answer: OperationResult, now = Number.NEGATIVE_INFINITY): void {
    if (session === 0) return;
    let known = this.#sessionOf(session);
    if (known === undefined) this.#sessions.set(session, (known = new Session(session)));
    const { sequences, answers, indexes } = known;
    let index = sequences.length;
    for (; index > 0 && sequences[index - 1]! > sequence; index--) {
      sequences[index] = sequences[index - 1]!;
      answers[index] = answers[index - 1]!;
      indexes[index] = indexes[index - 1]!;
    }
    sequences[index] = sequence;
    answers[index] = answer;
    indexes[index] = 0;
    this.#bytes += answer?.length ?? 0;
    if (sequences.length > SESSION_DEPTH) {
      sequences.shift();
      indexes.shift();
      this.#bytes -= answers.shift()?.length ?? 0;
    } else this.#count++;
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
      for (const [index, answer] of known.answers.entries()) {
        writer.uint(known.sequences[index]!);
        writer.flag(answer !== null);
        if (answer !== null) writer.bytes(answer);
      }
    }
  }

  static read(reader: AbiReader, maxBytes?: number): DedupTable {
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

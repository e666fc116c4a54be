import type { BorderReader, BorderWriter } from '@hypersync/interface';

/** Limit on the operations remembered for all sessions together. */
const MOST = 65_536;
/** Operations remembered per session, which is the most that a client may have in flight. */
const SESSION_DEPTH = 16;

export type Answer = Uint8Array | null;

/**
 * A session's latest operations, sorted by sequence number, and its links in the LRU list. Parallel arrays avoid one
 * long-lived object per operation.
 */
class Session {
  readonly id: number;
  readonly sequences: number[] = [];
  readonly answers: Answer[] = [];
  /** The time of last use (`performance.now()`). It is local and not part of the replicated state. */
  usedAt = Number.NEGATIVE_INFINITY;
  older: Session = this;
  newer: Session = this;

  constructor(id: number) {
    this.id = id;
  }

  leaveRing(): void {
    this.older.newer = this.newer;
    this.newer.older = this.older;
  }

  moveBefore(next: Session): void {
    this.leaveRing();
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
export class Answers {
  readonly #sessions = new Map<number, Session>();
  /** The sentinel of the circular LRU list, between the most and the least recently used session. */
  readonly #seam = new Session(0);
  #count = 0;
  /**
   * The latest time of use of any evicted session. Sessions restored from a snapshot have no known time and do not
   * advance it.
   */
  forgottenUntil = Number.NEGATIVE_INFINITY;

  /**
   * Returns an operation's result, or undefined if it is new. An operation older than the session's latest 16 counts as
   * a duplicate with a null result, because its client has moved on.
   */
  find(session: number, sequence: number): Answer | undefined {
    const known = this.#sessions.get(session);
    if (known === undefined) return undefined;
    const { sequences, answers } = known;
    const place = sequences.indexOf(sequence);
    if (place >= 0) return answers[place];
    return sequences.length === SESSION_DEPTH && sequence < sequences[0]! ? null : undefined;
  }

  /** Stores an operation's result. Session 0 means no session and is ignored. */
  record(session: number, sequence: number, answer: Answer, now = Number.NEGATIVE_INFINITY): void {
    if (session === 0) return;
    let known = this.#sessions.get(session);
    if (known === undefined) this.#sessions.set(session, (known = new Session(session)));
    const { sequences, answers } = known;
    let place = sequences.length;
    for (; place > 0 && sequences[place - 1]! > sequence; place--) {
      sequences[place] = sequences[place - 1]!;
      answers[place] = answers[place - 1]!;
    }
    sequences[place] = sequence;
    answers[place] = answer;
    if (sequences.length > SESSION_DEPTH) {
      sequences.shift();
      answers.shift();
    } else this.#count++;
    known.usedAt = now;
    known.moveBefore(this.#seam);
    if (this.#count > MOST) this.#forgetOldest();
  }

  /** Encodes the table for a snapshot, least recently used session first. */
  write(writer: BorderWriter): void {
    writer.uint(this.#sessions.size);
    for (let known = this.#seam.newer; known !== this.#seam; known = known.newer) {
      writer.uint(known.id);
      writer.uint(known.sequences.length);
      for (const [place, answer] of known.answers.entries()) {
        writer.uint(known.sequences[place]!);
        writer.flag(answer !== null);
        if (answer !== null) writer.bytes(answer);
      }
    }
  }

  static read(reader: BorderReader): Answers {
    const answers = new Answers();
    reader.list(() => {
      const session = reader.uint();
      reader.list(() => answers.record(session, reader.uint(), reader.flag() ? reader.bytes() : null));
    });
    return answers;
  }

  #forgetOldest(): void {
    const oldest = this.#seam.newer;
    this.forgottenUntil = Math.max(this.forgottenUntil, oldest.usedAt);
    oldest.leaveRing();
    this.#sessions.delete(oldest.id);
    this.#count -= oldest.sequences.length;
  }
}

import type { BorderReader, BorderWriter } from '@hypersync/interface';

/** Operations that are remembered, of all sessions together. */
const MOST = 65_536;
/** Of one session: as many as a client may have on their way at once. */
const SESSION_DEPTH = 16;

export type Answer = Uint8Array | null;

/** Its latest operations, by sequence, and its place in a ring of all sessions. No object for each operation: they would all grow old. */
class Session {
  readonly id: number;
  readonly sequences: number[] = [];
  readonly answers: Answer[] = [];
  /** On the clock of `performance`; no part of what members have in common. */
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
 * What client operations were answered, by session and sequence, through all epochs: a repetition has no second effect, however much others
 * have written in between. Bounded by sessions and not by time, since nobody knows how late a repetition comes: when there are too many, the one
 * unused for longest is forgotten. It follows from the decisions alone, so all members remember the same.
 */
export class Answers {
  readonly #sessions = new Map<number, Session>();
  /** Stands between the session that was used last and the one unused for longest. */
  readonly #seam = new Session(0);
  #count = 0;
  /** When a session was last used that is forgotten by now. Of what came in a snapshot nobody knows. */
  forgottenUntil = Number.NEGATIVE_INFINITY;

  /** Undefined when the operation is new. Null also for one before the session's latest 16: its client has long gone on. */
  find(session: number, sequence: number): Answer | undefined {
    const known = this.#sessions.get(session);
    if (known === undefined) return undefined;
    const { sequences, answers } = known;
    const place = sequences.indexOf(sequence);
    if (place >= 0) return answers[place];
    return sequences.length === SESSION_DEPTH && sequence < sequences[0]! ? null : undefined;
  }

  /** Session 0 is none. */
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

  /** Unused for longest first. */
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

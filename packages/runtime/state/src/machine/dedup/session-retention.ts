import type { AbiWriter } from '@hypersync/interface';
import { SUPERSEDED, WINDOW_OPERATIONS, type Retention } from './retention.ts';
import { SESSION_DEPTH, type OperationResult, type Session } from './session.ts';
import type { SessionList } from './session-list.ts';

const sizeOf = (answer: OperationResult | undefined): number => answer?.length ?? 0;

/**
 * The rules up to feature version 2: a table with too many operations or too many bytes of results evicts its least
 * recently used session. That can happen within the window, so each member also remembers such sessions locally.
 *
 * The encoding is a list of sessions, least recently used first. Each has its ID and a list of operations, which have a
 * sequence number, a flag, and the result if the flag is set.
 */
export class SessionRetention implements Retention {
  readonly #sessions: SessionList;
  readonly #maxBytes: number;
  readonly #onEvicted: (session: Session) => void;
  #count = 0;
  #bytes = 0;
  #clock = 0;
  /** The latest sequence numbers of each session that was evicted early, in this window and in the one before. */
  #evicted = new Map<number, readonly number[]>();
  #evictedBefore = new Map<number, readonly number[]>();

  constructor(sessions: SessionList, maxBytes: number, onEvicted: (session: Session) => void) {
    this.#sessions = sessions;
    this.#maxBytes = maxBytes;
    this.#onEvicted = onEvicted;
  }

  sessionOf(id: number): Session | undefined {
    return this.#sessions.get(id, 0);
  }

  /** Ignores the session's `floor`, which this encoding does not store, so that members still agree after a restart. */
  judge(session: Session, sequence: number): OperationResult | undefined {
    return session.isFullAbove(sequence) ? SUPERSEDED : undefined;
  }

  record(id: number, sequence: number, answer: OperationResult, now: number): void {
    const session = this.#sessions.use(id, 0);
    if (!session.isFull) this.#count++;
    this.#clock++;
    const replaced = session.add(sequence, answer, this.#clock);
    session.usedAt = now;
    this.#bytes += sizeOf(answer) - sizeOf(replaced);
    if (this.#count > WINDOW_OPERATIONS) this.#evictOldest();
    while (this.#bytes > this.#maxBytes && this.#sessions.size > 1) this.#evictOldest();
    if (this.#clock % WINDOW_OPERATIONS !== 0) return;
    this.#evictedBefore = this.#evicted;
    this.#evicted = new Map();
  }

  wasEvictedEarly(id: number, sequence: number): boolean {
    return this.#evictedFrom(id)?.includes(sequence) === true;
  }

  write(writer: AbiWriter): void {
    writer.uint(this.#sessions.size);
    this.#sessions.forEach((session) => {
      writer.uint(session.id);
      writer.uint(session.size);
      session.forEach((sequence, answer) => {
        writer.uint(sequence);
        writer.flag(answer !== null);
        if (answer !== null) writer.bytes(answer);
      });
    });
  }

  #evictedFrom(id: number): readonly number[] | undefined {
    return this.#evicted.get(id) ?? this.#evictedBefore.get(id);
  }

  #evictOldest(): void {
    const { oldest } = this.#sessions;
    this.#sessions.remove(oldest);
    this.#count -= oldest.size;
    const sequences = [...(this.#evictedFrom(oldest.id) ?? [])];
    let isEarly = false;
    oldest.forEach((sequence, answer, stamp) => {
      sequences.push(sequence);
      this.#bytes -= sizeOf(answer);
      if (this.#clock - stamp < WINDOW_OPERATIONS) isEarly = true;
    });
    if (isEarly) this.#evicted.set(oldest.id, sequences.slice(-SESSION_DEPTH));
    this.#onEvicted(oldest);
  }
}

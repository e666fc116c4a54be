import type { AbiReader, AbiWriter } from '@hypersync/interface';
import { haveSameCounter, ownerOf } from '@hypersync/kv-model';
import { RESULT_DROPPED, SEQUENCE_REUSED, SUPERSEDED, WINDOW_OPERATIONS, type Retention } from './retention.ts';
import type { OperationResult, Session } from './session.ts';
import type { SessionList } from './session-list.ts';

/** The first number of this encoding. The earlier encoding starts with a number of sessions, which is always lower. */
export const WINDOW_FORMAT = 2 ** 20;

/** Old operations are dropped in batches of this size, because finding them takes a pass over the table. */
const BATCH_OPERATIONS = 8192;
/** A result of up to this size, such as a refusal or that of a comparison, is kept as long as its operation. */
const SMALL_RESULT_BYTES = 64;
/** The share of their limit to which the larger results are reduced. */
const KEPT_SHARE = 3 / 4;

const [NO_RESULT, RESULT, DROPPED] = [0, 1, 2];

function largeSizeOf(answer: OperationResult | undefined): number {
  return answer != null && answer.length > SMALL_RESULT_BYTES ? answer.length : 0;
}

/**
 * The rules from feature version 3 on. An operation stays for the whole window, unless its own session moves past it.
 * When the results are too large, the oldest are dropped and their operations stay. The constants in this file are
 * part of the feature version.
 *
 * The encoding is `WINDOW_FORMAT` and a list of sessions, least recently used first. Each has its ID, its floor plus
 * one and a list of operations. An operation has its sequence number less the previous one, the number of operations
 * recorded after it, the kind of its result and the result if there is one.
 */
export class WindowRetention implements Retention {
  readonly #sessions: SessionList;
  readonly #maxBytes: number;
  readonly #onEvicted: (session: Session) => void;
  #count = 0;
  #largeBytes = 0;
  #clock = 0;

  constructor(sessions: SessionList, maxBytes: number, onEvicted: (session: Session) => void) {
    this.#sessions = sessions;
    this.#maxBytes = maxBytes;
    this.#onEvicted = onEvicted;
  }

  sessionOf(id: number, sequence: number): Session | undefined {
    return this.#sessions.get(id, ownerOf(id, sequence));
  }

  judge(session: Session, sequence: number): OperationResult | undefined {
    if (session.hasPassed(sequence)) return SUPERSEDED;
    if (session.owner === 0) return undefined;
    return session.findNeighbor(sequence, haveSameCounter) === undefined ? undefined : SEQUENCE_REUSED;
  }

  record(id: number, sequence: number, answer: OperationResult, now: number): void {
    this.#clock++;
    const session = this.#add(id, sequence, answer, this.#clock);
    session.usedAt = now;
    if (this.#count > WINDOW_OPERATIONS + BATCH_OPERATIONS) this.#dropOldOperations();
    if (largeSizeOf(answer) > 0 && this.#largeBytes > this.#maxBytes) this.#dropOldResults();
  }

  wasEvictedEarly(): boolean {
    return false;
  }

  write(writer: AbiWriter): void {
    writer.uint(WINDOW_FORMAT);
    writer.uint(this.#sessions.size);
    this.#sessions.forEach((session) => {
      writer.uint(session.id);
      writer.uint(session.floor + 1);
      writer.uint(session.size);
      let previous = 0;
      session.forEach((sequence, answer, stamp) => {
        writer.uint(sequence - previous);
        writer.uint(this.#clock - stamp);
        writeResult(writer, answer);
        previous = sequence;
      });
    });
  }

  /** Fills an empty table from the encoding after `WINDOW_FORMAT`. */
  read(reader: AbiReader): void {
    for (let sessions = reader.uint(); sessions > 0; sessions--) {
      const id = reader.uint();
      const floor = reader.uint() - 1;
      for (let left = reader.uint(), sequence = 0; left > 0; left--) {
        sequence += reader.uint();
        const stamp = this.#clock - reader.uint();
        this.#add(id, sequence, readResult(reader), stamp).floor = floor;
      }
    }
  }

  #add(id: number, sequence: number, answer: OperationResult, stamp: number): Session {
    const session = this.#sessions.use(id, ownerOf(id, sequence));
    if (!session.isFull) this.#count++;
    const replaced = session.add(sequence, answer, stamp);
    this.#largeBytes += largeSizeOf(answer) - largeSizeOf(replaced);
    return session;
  }

  /** Drops all but the newest `WINDOW_OPERATIONS`. */
  #dropOldOperations(): void {
    const expired: number[] = [];
    this.#sessions.forEach((session) => {
      session.forEach((_sequence, _answer, stamp) => {
        if (this.#clock - stamp >= WINDOW_OPERATIONS) expired.push(stamp);
      });
    });
    const lastDropped = Float64Array.from(expired).sort()[this.#count - WINDOW_OPERATIONS - 1]!;
    this.#sessions.forEach((session) => {
      for (const answer of session.removeUpTo(lastDropped)) {
        this.#largeBytes -= largeSizeOf(answer);
        this.#count--;
      }
      if (session.size > 0) return;
      this.#sessions.remove(session);
      this.#onEvicted(session);
    });
  }

  /** Drops the oldest large results. The newest always stays, because its client has not received it yet. */
  #dropOldResults(): void {
    const large: { readonly session: Session; readonly sequence: number; readonly stamp: number }[] = [];
    this.#sessions.forEach((session) => {
      session.forEach((sequence, answer, stamp) => {
        if (largeSizeOf(answer) > 0) large.push({ session, sequence, stamp });
      });
    });
    large.sort((a, b) => a.stamp - b.stamp);
    for (const { session, sequence } of large.slice(0, -1)) {
      if (this.#largeBytes <= KEPT_SHARE * this.#maxBytes) return;
      this.#largeBytes -= largeSizeOf(session.answerOf(sequence));
      session.setAnswer(sequence, RESULT_DROPPED);
    }
  }
}

function writeResult(writer: AbiWriter, answer: OperationResult): void {
  if (answer === null) return writer.byte(NO_RESULT);
  if (answer === RESULT_DROPPED) return writer.byte(DROPPED);
  writer.byte(RESULT);
  writer.bytes(answer);
}

function readResult(reader: AbiReader): OperationResult {
  const kind = reader.byte();
  if (kind === NO_RESULT) return null;
  if (kind === DROPPED) return RESULT_DROPPED;
  if (kind === RESULT) return reader.bytes();
  throw new RangeError(`unknown kind of result ${kind}`);
}

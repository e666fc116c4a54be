import { NO_SESSION_ID, type AbiReader, type AbiWriter } from '@hypersync/interface';
import { hasFeature, haveSameCounter } from '@hypersync/kv-model';
import { RESULT_DROPPED, type Retention } from './dedup/retention.ts';
import type { OperationResult, Provenance, Session } from './dedup/session.ts';
import { SessionList } from './dedup/session-list.ts';
import { SessionRetention } from './dedup/session-retention.ts';
import { WINDOW_FORMAT, WindowRetention } from './dedup/window-retention.ts';

export type { OperationResult, Provenance } from './dedup/session.ts';

/** Returned by `indexOf` for an operation that the table would take for a new one, although it was decided. */
export const EVICTED_EARLY = -1;
/** Returned by `indexOf` if decisions come without sessions. A mechanism need not pass sessions on. */
export const UNTRACKED = -2;

/**
 * The results of client operations by session and sequence number, kept across epochs so that a retry has no second
 * effect. A retry can arrive arbitrarily late, so the table is bounded by size instead of time. Its contents depend
 * only on the decisions, so they are the same on all members.
 */
export class DedupTable {
  readonly #sessions = new SessionList();
  readonly #retention: Retention;
  #isTracking = false;
  /** Whether the table was read from the encoding of feature version 2, whose operations it may not all keep. */
  wasConverted = false;
  /** Whether a decision has come without its session. The writes of packed entries have theirs regardless. */
  #hasUntracked = false;
  /**
   * The latest time of use of any evicted session. Sessions restored from a snapshot have no known time and do not
   * advance it. It starts finite, so an operation of unknown age (`-Infinity`) is recognized only if the table holds
   * it.
   */
  evictedUntil = -Number.MAX_VALUE;

  /** @param maxBytes Limit on the total size of the results. */
  constructor(maxBytes = Number.POSITIVE_INFINITY, featureVersion = 1) {
    const onEvicted = ({ usedAt }: Session): void => void (this.evictedUntil = Math.max(this.evictedUntil, usedAt));
    const Rules = hasFeature(featureVersion, 'retryWindow') ? WindowRetention : SessionRetention;
    this.#retention = new Rules(this.#sessions, maxBytes, onEvicted);
  }

  /**
   * Returns an operation's result, or undefined if it is new and must be applied. `RESULT_DROPPED`, `SUPERSEDED` or
   * `SEQUENCE_REUSED` may stand in for the result, and must not reach a client.
   */
  find(session: number, sequence: number): OperationResult | undefined {
    const known = this.#retention.sessionOf(session, sequence);
    if (known === undefined) return undefined;
    const answer = known.answerOf(sequence);
    return answer === undefined ? this.#retention.judge(known, sequence) : answer;
  }

  /**
   * Returns the index of an operation's decision in the current epoch. If none is known, it returns 0,
   * `EVICTED_EARLY` or `UNTRACKED`. Members may differ in which of these they return.
   */
  indexOf(session: number, sequence: number): number {
    const index = this.#retention.sessionOf(session, sequence)?.indexOf(sequence);
    if (index !== undefined) return index;
    if (this.#retention.wasEvictedEarly(session, sequence)) return EVICTED_EARLY;
    return this.#isTracking && !this.#hasUntracked ? 0 : UNTRACKED;
  }

  /** Sets the index of an operation's decision, if the table has the operation. */
  setIndex(session: number, sequence: number, index: number): void {
    this.#retention.sessionOf(session, sequence)?.setIndex(sequence, index);
  }

  provenanceOf(session: number, sequence: number): Provenance | null {
    return this.#retention.sessionOf(session, sequence)?.provenanceOf(sequence) ?? null;
  }

  /** Sets an operation's provenance, if the table has the operation. */
  setProvenance(session: number, sequence: number, provenance: Provenance): void {
    this.#retention.sessionOf(session, sequence)?.setProvenance(sequence, provenance);
  }

  /** Returns the sequence number of the bound operation that differs from this one at most in its checksum. */
  findBound(session: number, sequence: number): number | undefined {
    return this.#retention.sessionOf(session, sequence)?.findNeighbor(sequence, haveSameCounter);
  }

  /** Stores the result of a new operation. Session 0 means no session and is ignored. */
  record(session: number, sequence: number, answer: OperationResult, now = Number.NEGATIVE_INFINITY): void {
    this.#isTracking = true;
    this.#hasUntracked ||= session === NO_SESSION_ID;
    if (session !== NO_SESSION_ID) this.#retention.record(session, sequence, answer, now);
  }

  /** Adds the operations of another table that this one lacks, and drops all results. Only `write` may follow. */
  reduceToOperations(other: DedupTable | null): void {
    if (other !== null)
      other.#sessions.forEach((session) =>
        session.forEach((sequence) => {
          if (this.find(session.id, sequence) === undefined) this.record(session.id, sequence, null);
        }),
      );
    this.#sessions.forEach((session) => session.forEach((sequence) => session.setAnswer(sequence, RESULT_DROPPED)));
  }

  /** Encodes the table for a snapshot. */
  write(writer: AbiWriter): void {
    this.#retention.write(writer);
  }

  /**
   * Decodes a table. One in the encoding of feature version 2 is converted if `featureVersion` is later.
   *
   * @throws RangeError if it is malformed.
   */
  static read(reader: AbiReader, maxBytes?: number, featureVersion?: number): DedupTable {
    const table = new DedupTable(maxBytes, featureVersion);
    const first = reader.uint();
    if (first === WINDOW_FORMAT) {
      if (!(table.#retention instanceof WindowRetention)) throw new RangeError('the table needs feature version 3');
      table.#retention.read(reader);
      return table;
    }
    for (let left = first; left > 0; left--) {
      const session = reader.uint();
      reader.list(() => table.record(session, reader.uint(), reader.flag() ? reader.bytes() : null));
    }
    table.#isTracking = false;
    table.wasConverted = true;
    return table;
  }

  /** Encodes the operations' indexes, in the order of `write`. */
  writeIndexes(writer: AbiWriter): void {
    this.#sessions.forEach((session) => session.writeIndexes(writer));
  }

  readIndexes(reader: AbiReader): void {
    this.#sessions.forEach((session) => session.readIndexes(reader));
  }

  /** Forgets in which decisions the operations were last seen, because a new epoch numbers its own from 1. */
  resetIndexes(): void {
    this.#sessions.forEach((session) => session.forEach((sequence) => session.setIndex(sequence, 0)));
  }

  /** Encodes the operations' provenances, in the order of `write`. It writes nothing if no operation has one. */
  writeProvenances(writer: AbiWriter): void {
    const start = writer.length;
    let hasAny = false;
    this.#sessions.forEach((session) =>
      session.forEach((sequence) => {
        const provenance = session.provenanceOf(sequence);
        writer.flag(provenance !== null);
        if (provenance === null) return;
        hasAny = true;
        writer.bytes(Buffer.from(provenance.digest, 'latin1'));
        writer.uint(provenance.epoch);
        writer.uint(provenance.index);
        writer.flag(provenance.tookEffect);
      }),
    );
    if (!hasAny) writer.truncate(start);
  }

  readProvenances(reader: AbiReader): void {
    const read = (): Provenance => ({
      digest: Buffer.from(reader.bytes()).toString('latin1'),
      epoch: reader.uint(),
      index: reader.uint(),
      tookEffect: reader.flag(),
    });
    this.#sessions.forEach((session) =>
      session.forEach((sequence) => session.setProvenance(sequence, reader.flag() ? read() : null)),
    );
  }
}

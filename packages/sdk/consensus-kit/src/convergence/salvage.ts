import type { DurableImage, Guarantee } from '@hypersync/interface';
import { SALVAGE_KEYS } from '@hypersync/interface/lost-writes';
import { ByteReader, ByteWriter } from '../codec.ts';
import type { StateWriter } from '../state-writer.ts';
import type { StableOutput } from './stable-output.ts';
import { covers, zeroVector, type Vector } from './version-vector.ts';
import type { Writers } from './writers.ts';

/** The last value that the intact records after the damage gave each key, or null if they deleted it. */
export type LaterChanges = ReadonlyMap<string, Uint8Array | null>;

/** Returns the writes in the changes, always in the same order. `former` are the node's retired writers. */
type Decode<Write> = (changes: LaterChanges, former: readonly number[]) => readonly Write[];

/** The number of writes that have been taken. */
const PROGRESS = `${SALVAGE_KEYS.from}progress`;
/** The prefix of the index of each discarded write. */
const DISCARDED = `${SALVAGE_KEYS.from}discarded/`;
const WRITES_PER_STEP = 1_024;

/**
 * The writes that a readmitted member has found after the damage in its former log.
 *
 * These writes cannot keep their counters, because a version vector cannot skip the counters of the damaged records.
 * The member therefore repeats the writes under its new writer ID. A write that has reached any member must not be
 * repeated, because it may have been deleted since. So the member first waits until it has every write that each peer
 * has reported in this epoch. After that, no further write of a retired writer can arrive, and the member's own vector
 * shows which writes no member has.
 */
export class Salvage<Write> {
  readonly #writers: Writers;
  /** The salvaged writes, or null if the storage holds none or all have been taken. */
  #writes: readonly Write[] | null;
  #taken: number;
  #discarded = new Set<number>();
  /** The indexes of the writes to each key. Empty unless the mechanism discards writes. */
  #byKey: ReadonlyMap<string, readonly number[]> = new Map();
  /** The first vector that each peer has reported. */
  #reports: ReadonlyMap<number, Vector> = new Map();

  private constructor(writers: Writers, writes: readonly Write[] | null, taken: number) {
    this.#writers = writers;
    this.#writes = writes;
    this.#taken = taken;
  }

  /**
   * Splits the storage into the mechanism's own records and the salvaged writes.
   * @param keyOf Needed for {@link discard}.
   */
  static open<Write>(
    durable: DurableImage,
    writers: Writers,
    decode: Decode<Write>,
    keyOf?: (write: Write) => string,
  ): { readonly image: DurableImage; readonly salvage: Salvage<Write> } {
    const { from, put, deleted } = SALVAGE_KEYS;
    const keys = [...durable.keys()].filter((key) => key.startsWith(from)).sort();
    if (keys.length === 0) return { image: durable, salvage: new Salvage<Write>(writers, null, 0) };

    const image = new Map(durable);
    const changes = new Map<string, Uint8Array | null>();
    for (const key of keys) {
      image.delete(key);
      if (key.startsWith(put)) changes.set(key.slice(put.length), durable.get(key)!);
      else if (key.startsWith(deleted)) changes.set(key.slice(deleted.length), null);
    }
    const former = writers.retired.filter((writer) => writers.nodes[writer] === writers.nodes[writers.self]);
    const taken = durable.has(PROGRESS) ? new ByteReader(durable.get(PROGRESS)!).varint() : 0;
    const writes = decode(changes, former);
    const salvage = new Salvage(writers, writes, taken);
    for (const key of keys) if (key.startsWith(DISCARDED)) salvage.#discarded.add(Number(key.slice(DISCARDED.length)));
    if (keyOf !== undefined) salvage.#byKey = Map.groupBy(writes.keys(), (index) => keyOf(writes[index]!));
    return { image, salvage };
  }

  /** The peers whose vector is still needed. */
  get awaited(): readonly number[] {
    return this.#writes === null ? [] : this.#writers.peers.filter((peer) => !this.#reports.has(peer));
  }

  /** Status counters; there are none unless writes are waiting. */
  get counters(): Readonly<Record<string, number>> {
    return this.#writes === null ? {} : { salvaged: this.#writes.length - this.#taken };
  }

  /** Returns the matrix for a digest, with zeros for the awaited peers. A peer answers if its row is out of date. */
  asking(matrix: readonly Vector[]): readonly Vector[] {
    const { awaited } = this;
    return awaited.length === 0 ? matrix : matrix.map((row, k) => (awaited.includes(k) ? zeroVector(row.length) : row));
  }

  /** Records the first version vector that a peer reports for itself. */
  noteReport(peer: number, vector: Vector): void {
    if (this.#writes !== null && !this.#reports.has(peer)) this.#reports = new Map(this.#reports).set(peer, vector);
  }

  /**
   * Durably marks the obsolete writes to a key, so that `take` skips them. A mechanism needs this if it may erase the
   * newer change, such as a tombstone, before the salvaged write is due.
   */
  discard<G extends Guarantee>(output: StableOutput<G>, key: string, isObsolete: (write: Write) => boolean): void {
    if (this.#writes === null) return;
    for (const index of this.#byKey.get(key) ?? []) {
      if (index < this.#taken || this.#discarded.has(index) || !isObsolete(this.#writes[index]!)) continue;
      this.#discarded.add(index);
      output.put(DISCARDED + index, new Uint8Array());
    }
  }

  /**
   * Returns the next writes that are due, and stores that they are taken. In the same step, the caller must repeat
   * those that `vector` does not cover. The caller can take more writes in the step in which this one becomes durable.
   */
  take<G extends Guarantee>(output: StableOutput<G>, vector: Vector): readonly Write[] {
    const writes = this.#writes;
    if (writes === null || this.awaited.length > 0) return [];
    if (!this.#reports.values().every((reported) => covers(vector, reported))) return [];

    const first = this.#taken;
    this.#taken = Math.min(first + WRITES_PER_STEP, writes.length);
    const due = writes.slice(first, this.#taken).filter((_, i) => !this.#discarded.has(first + i));
    if (this.#taken < writes.length) output.put(PROGRESS, new ByteWriter().varint(this.#taken).finish());
    else {
      output.deleteRange(SALVAGE_KEYS.from, SALVAGE_KEYS.to);
      this.#writes = null;
      this.#byKey = new Map();
    }
    return due;
  }

  clone(): Salvage<Write> {
    const copy = new Salvage(this.#writers, this.#writes, this.#taken);
    copy.#discarded = new Set(this.#discarded);
    copy.#byKey = this.#byKey;
    copy.#reports = this.#reports;
    return copy;
  }

  writeTo(state: StateWriter): void {
    if (this.#writes !== null) state.data([this.#taken, [...this.#discarded], [...this.#reports]]);
  }
}

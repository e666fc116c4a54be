import {
  ByteReader,
  ByteWriter,
  invariant,
  raised,
  type Vector,
  covers,
  joinVectors,
  readVector,
  writeVector,
  zeroVector,
} from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { toHex } from './hex.ts';
import { compareVersions, MAX_CLOCK, rowBytes, type Row } from './row.ts';
import { find, put, remove, rootHash, rowsOf, treeOf, type Tree } from './search-tree.ts';

/** The effect of a join on the tree, to be persisted and delivered. */
export interface Change {
  readonly written: readonly Row[];
  readonly erased: readonly string[];
}

/**
 * One replica's state: for each key, the latest of the writes that the version vector covers. The state depends only on
 * the vector, not on the order of arrival, so equal vectors imply equal roots.
 *
 * Tombstones are ordinary rows until a collect row removes those up to its horizon (see `tombstones.ts`).
 */
export class KeyedSet {
  readonly #members: readonly NodeId[];
  #tree: Tree = null;
  #vector: Vector;
  #horizon: Vector;
  /** Lamport clock: the highest counter seen, capped at `MAX_CLOCK`. */
  #clock = 0;
  #tombstones = new Map<string, Row>();
  #size = 0;
  #bytes = 0;

  constructor(members: readonly NodeId[]) {
    this.#members = members;
    this.#vector = zeroVector(members.length);
    this.#horizon = zeroVector(members.length);
  }

  get tree(): Tree {
    return this.#tree;
  }

  get vector(): Vector {
    return this.#vector;
  }

  get clock(): number {
    return this.#clock;
  }

  /** The vector up to which tombstones have been collected. */
  get horizon(): Vector {
    return this.#horizon;
  }

  /** Status counters. `level` is the level of the root page; a repair takes about one round per level. */
  get counters(): Readonly<Record<string, number>> {
    return {
      clock: this.#clock,
      writes: this.#vector.reduce((sum, counter) => sum + counter, 0),
      rows: this.#size,
      tombstones: this.#tombstones.size,
      stateBytes: this.#bytes,
      level: this.#tree?.level ?? 0,
      collected: this.#horizon.reduce((sum, counter) => sum + counter, 0),
    };
  }

  /** Approximate encoded size of all rows. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The tombstones that can be collected once they are stable. */
  get tombstones(): Iterable<Row> {
    return this.#tombstones.values().filter(isCollectable);
  }

  get tombstoneCount(): number {
    return this.#tombstones.size;
  }

  root(): string {
    return toHex(rootHash(this.#tree));
  }

  find(key: string): Row | undefined {
    return find(this.#tree, key);
  }

  /** Builds the next local write, with a version later than the clock and the key's current row. */
  next(self: number, key: string, kind: Row['kind'], value: Uint8Array): Row {
    const sequence = this.#vector[self]! + 1;
    // Above `MAX_CLOCK`, each key counts on its own.
    const latest = Math.max(this.#clock, this.find(key)?.counter ?? 0);
    return { key, counter: latest + 1, author: this.#members[self]!, sequence, kind, value };
  }

  /** Whether the row is its author's next, so that it can be applied alone without a gap in the vector. */
  isNext(row: Row): boolean {
    return row.sequence === this.#vector[this.#members.indexOf(row.author)]! + 1;
  }

  /** Returns the vector that also covers `row`, which must be its author's next. */
  vectorAfter(row: Row): Vector {
    const { sequence } = row;
    const author = this.#members.indexOf(row.author);
    const last = this.#vector[author]!;
    invariant(sequence === last + 1, 'writes are applied once and without gaps', { author, sequence, last });
    return raised(this.#vector, author, sequence);
  }

  includes(row: Row): boolean {
    return row.sequence === 0 || row.sequence <= this.#vector[this.#members.indexOf(row.author)]!;
  }

  /** Merges another replica, given its vector and those of its rows that differ from the local ones. */
  join(rows: Iterable<Row>, vector: Vector): Change {
    const written = new Map<string, Row>();
    const erased = new Set<string>();
    const before = this.#horizon;
    for (const row of rows) {
      this.#see(row);
      const current = find(this.#tree, row.key);
      // A row that the vector covers but the tree lacks was deleted and collected. The peer's tree may be older.
      const isOld =
        current === undefined ? this.includes(row) : compareVersions(current, row) >= 0 || row.sequence === 0;
      if (isOld) continue;
      this.#replace(current, row);
      written.set(row.key, row);
      if (row.kind === 'collect') this.#horizon = joinVectors(this.#horizon, readHorizon(row, this.#members.length));
    }
    if (!covers(this.#vector, vector)) this.#vector = joinVectors(this.#vector, vector);
    // If the horizon advanced, check all tombstones; otherwise only the new ones.
    const candidates = covers(before, this.#horizon) ? written.values() : this.#tombstones.values();
    for (const row of Array.from(candidates)) {
      if (row.kind !== 'tombstone' || !this.#isCollected(row)) continue;
      this.#erase(row);
      written.delete(row.key);
      erased.add(row.key);
    }
    return { written: [...written.values()], erased: [...erased] };
  }

  /** Replaces a row with its signed version. Returns false if the row has been overwritten. */
  sign(row: Row): boolean {
    const current = find(this.#tree, row.key);
    if (current?.author !== row.author || current.sequence !== row.sequence) return false;
    this.#replace(current, row);
    return true;
  }

  #see({ counter }: Row): void {
    this.#clock = Math.max(this.#clock, Math.min(counter, MAX_CLOCK));
  }

  #isCollected(row: Row): boolean {
    return isCollectable(row) && row.sequence <= this.#horizon[this.#members.indexOf(row.author)]!;
  }

  #replace(current: Row | undefined, row: Row): void {
    this.#tree = put(this.#tree, row);
    if (row.kind === 'tombstone') this.#tombstones.set(row.key, row);
    else this.#tombstones.delete(row.key);
    this.#size += current === undefined ? 1 : 0;
    this.#bytes += rowBytes(row) - (current === undefined ? 0 : rowBytes(current));
  }

  #erase(row: Row): void {
    invariant(this.#tombstones.has(row.key), 'only deleted keys are collected', { sequence: row.sequence });
    this.#tree = remove(this.#tree, row.key);
    this.#tombstones.delete(row.key);
    this.#size--;
    this.#bytes -= rowBytes(row);
  }

  /** Loads the durable state. `rows` must have unique keys and contain no collected tombstone. */
  restore(rows: readonly Row[], vector: Vector, clock: number): void {
    this.#tree = treeOf(rows);
    this.#vector = vector;
    this.#clock = clock;
    for (const row of rows) {
      this.#see(row);
      if (row.kind === 'tombstone') this.#tombstones.set(row.key, row);
      if (row.kind === 'collect') this.#horizon = joinVectors(this.#horizon, readHorizon(row, this.#members.length));
      this.#size++;
      this.#bytes += rowBytes(row);
    }
  }

  clone(): KeyedSet {
    const copy = new KeyedSet(this.#members);
    copy.#tree = this.#tree;
    copy.#vector = this.#vector;
    copy.#horizon = this.#horizon;
    copy.#clock = this.#clock;
    copy.#tombstones = new Map(this.#tombstones);
    copy.#size = this.#size;
    copy.#bytes = this.#bytes;
    return copy;
  }

  /** Returns the rows in key order. */
  rows(): Iterable<Row> {
    return rowsOf(this.#tree);
  }
}

/** A tombstone can be collected only if it advanced the clocks, so that later writes still get later versions. */
function isCollectable({ counter }: Row): boolean {
  return counter <= MAX_CLOCK;
}

export function encodeHorizon(horizon: Vector): Uint8Array {
  const writer = new ByteWriter();
  writeVector(writer, horizon);
  return writer.finish();
}

/** Decodes the horizon of a collect row. A malformed row collects nothing. */
function readHorizon(row: Row, members: number): Vector {
  const reader = new ByteReader(row.value);
  const horizon = readVector(reader, members);
  return reader.done() ? horizon : zeroVector(members);
}

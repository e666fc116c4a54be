import type { ByteReader, ByteWriter } from '../codec.ts';
import type { NodeId, VersionVector } from '@hypersync/interface';

/**
 * A version vector within one epoch (Parker et al. 1983). Entry i counts the events of member i in the sorted member
 * list. Vectors are immutable.
 */
export type Vector = readonly number[];

export function zeroVector(members: number): Vector {
  const zeros: number[] = [];
  for (let i = 0; i < members; i++) zeros.push(0); // twice as fast as Array.from
  return zeros;
}

// These functions use loops instead of callbacks, because they run several times in every step.

/** Whether every entry of `a` is at least the corresponding entry of `b`. */
export function covers(a: Vector, b: Vector): boolean {
  for (let i = 0; i < a.length; i++) if (!(a[i]! >= b[i]!)) return false;
  return true;
}

export function equalVectors(a: Vector, b: Vector): boolean {
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** Returns the entry-wise maximum. */
export function joinVectors(a: Vector, b: Vector): Vector {
  const joined: number[] = [];
  for (let i = 0; i < a.length; i++) joined.push(Math.max(a[i]!, b[i]!));
  return joined;
}

/** Returns the entry-wise minimum. */
export function meetVectors(rows: readonly Vector[]): Vector {
  return rows.reduce((least, row) => least.map((counter, i) => Math.min(counter, row[i]!)));
}

/** Returns a copy of `vector` with entry `index` raised to at least `counter`. */
export function raised(vector: Vector, index: number, counter: number): Vector {
  const copy = vector.slice();
  const old = vector[index];
  if (old !== undefined && old < counter) copy[index] = counter;
  return copy;
}

/** Converts a vector to the interface's `VersionVector`: keyed by member ID, in member order, without zeros. */
export function toRecord(members: readonly NodeId[], vector: Vector): VersionVector {
  const entries: (readonly [NodeId, number])[] = [];
  for (let i = 0; i < members.length; i++) if (vector[i]! > 0) entries.push([members[i]!, vector[i]!]);
  return Object.fromEntries(entries);
}

/** Converts a `VersionVector` to a vector. Returns null if it names a non-member or has an invalid counter. */
export function fromRecord(members: readonly NodeId[], record: VersionVector): Vector | null {
  const vector = members.map(() => 0);
  for (const [id, counter] of Object.entries(record)) {
    const index = members.indexOf(id);
    if (index < 0 || !Number.isSafeInteger(counter) || counter < 0) return null;
    vector[index] = counter;
  }
  return vector;
}

/** Writes the counters as varints, without a length prefix. */
export function writeVector(writer: ByteWriter, vector: Vector): void {
  for (const counter of vector) writer.varint(counter);
}

/** Reads a vector with one counter for each of `members` members. */
export function readVector(reader: ByteReader, members: number): Vector {
  const vector: number[] = [];
  for (let i = 0; i < members; i++) vector.push(reader.varint());
  return vector;
}

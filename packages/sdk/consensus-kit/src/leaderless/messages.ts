/** @file Parts of peer messages that several leaderless protocols have in common. */
import type { ByteReader, ByteWriter } from '../codec.ts';
import type { FrontierCut } from '../convergence/frontier-cut.ts';
import { zeroVector, type Vector } from '../convergence/version-vector.ts';

/** The fields that the anti-entropy digests of all these protocols have. */
export interface Digest {
  /** The sender's matrix clock. Row k is the latest version vector of writer k that the sender knows. */
  readonly matrix: readonly Vector[];
  /** What the sender knows about the end of the epoch. */
  readonly cut: FrontierCut;
}

/**
 * Strips a digest of its claims about third members, which no signature covers. Only the sender's and the receiver's
 * vectors remain.
 */
export function withoutThirdPartyClaims<D extends Digest>(
  digest: D,
  { sender, self }: { readonly sender: number; readonly self: number },
): D {
  const nothing = zeroVector(digest.matrix.length);
  const matrix = digest.matrix.map((row, k) => (k === sender || k === self ? row : nothing));
  return { ...digest, matrix, cut: digest.cut.only(sender) };
}

/** Splits items into batches that cost at most `budget`. A more costly item gets a batch of its own. */
export function* batchesOf<T>(
  items: readonly T[],
  budget: number,
  costOf: (item: T) => number,
): Generator<readonly T[]> {
  let batch: T[] = [];
  let total = 0;
  for (const item of items) {
    const cost = costOf(item);
    if (batch.length > 0 && total + cost > budget) {
      yield batch;
      batch = [];
      total = 0;
    }
    batch.push(item);
    total += cost;
  }
  if (batch.length > 0) yield batch;
}

/** Writes only the nonzero entries of a vector, because few members of a large cluster write. */
export function writeSparse(writer: ByteWriter, vector: Vector): void {
  let count = 0;
  for (const counter of vector) if (counter > 0) count++;
  writer.varint(count);
  let next = 0;
  for (let i = 0; i < vector.length; i++) {
    if (vector[i] === 0) continue;
    writer.varint(i - next).varint(vector[i]!);
    next = i + 1;
  }
}

/** Decodes the output of `writeSparse`. */
export function readSparse(reader: ByteReader, members: number): Vector {
  const vector: number[] = [];
  for (let count = reader.varint(members); count > 0 && reader.ok; count--) {
    const gap = reader.varint(members);
    const counter = reader.varint();
    if (counter === 0 || vector.length + gap >= members) reader.fail();
    for (let i = 0; i < gap && reader.ok; i++) vector.push(0);
    vector.push(counter);
  }
  while (vector.length < members) vector.push(0);
  return vector;
}

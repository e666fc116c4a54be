/**
 * @file Delta encoding by block matching (Bentley and McIlroy 1999). A delta is the target's length, followed by pairs
 * of literal bytes and a range of the base.
 */
import { endOfTurn } from '@hypersync/base/event-loop';
import { AbiReader, AbiWriter } from '@hypersync/interface';

/** An unchanged range is found if it has twice this length. */
const BLOCK_BYTES = 64;
/** The bytes that are processed in one turn of the event loop. */
const SLICE_BYTES = 1024 * 1024;
const COMPARED_BYTES = 4096;
const MULTIPLIER = 0x01000193;
/** The factor of a block's first byte in its hash. */
const FIRST_FACTOR = Array.from({ length: BLOCK_BYTES - 1 }).reduce<number>((power) => Math.imul(power, MULTIPLIER), 1);

interface Match {
  readonly inBase: number;
  readonly inTarget: number;
}

/** Returns a delta that turns `base` into `target`. It yields to the event loop between slices. */
export async function encodeDelta(base: Uint8Array, target: Uint8Array): Promise<Uint8Array> {
  const blocks = await BlockIndex.of(base);
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);
  writer.uint(target.length);
  let encoded = 0;
  for (let at = 0, sliceEnd = SLICE_BYTES; at < target.length;) {
    if (at >= sliceEnd) {
      await endOfTurn();
      sliceEnd = at + SLICE_BYTES;
    }
    const match = blocks.find(target, at, sliceEnd);
    if (match === null) {
      at = sliceEnd;
      continue;
    }

    const { inBase, inTarget } = match;
    const before = commonSuffix(base.subarray(0, inBase), target.subarray(encoded, inTarget));
    const after = commonPrefix(base.subarray(inBase), target.subarray(inTarget));
    writer.bytes(target.subarray(encoded, inTarget - before));
    writer.uint(inBase - before);
    writer.uint(before + after);
    encoded = inTarget + after;
    at = encoded;
  }
  writer.bytes(target.subarray(encoded));
  return writer.written();
}

/**
 * Returns the target that a delta from `encodeDelta` describes.
 *
 * @throws RangeError if the delta is malformed, or its result would exceed `maxBytes`.
 */
export function applyDelta(base: Uint8Array, delta: Uint8Array, maxBytes: number): Uint8Array {
  const reader = new AbiReader(delta, false);
  const length = reader.uint();
  if (length > maxBytes) throw new RangeError('the result of the delta is too large');
  const target = new Uint8Array(length);
  let filled = 0;
  const append = (bytes: Uint8Array): void => {
    target.set(bytes, filled);
    filled += bytes.length;
  };

  for (append(reader.bytes()); !reader.atEnd; append(reader.bytes())) {
    const start = reader.uint();
    const end = start + reader.uint();
    if (end > base.length) throw new RangeError('the delta does not fit its base');
    append(base.subarray(start, end));
  }
  if (filled !== length) throw new RangeError('the delta is incomplete');
  return target;
}

/** A hash table of the aligned blocks of a base. If two blocks collide, the table keeps the later block. */
class BlockIndex {
  readonly #base: Uint8Array;
  /** The offset of a block plus one, or 0. */
  readonly #slots: Uint32Array;
  readonly #shift: number;

  private constructor(base: Uint8Array) {
    const bits = Math.ceil(Math.log2(base.length / BLOCK_BYTES + 2));
    this.#base = base;
    this.#slots = new Uint32Array(2 ** bits);
    this.#shift = 32 - bits;
  }

  static async of(base: Uint8Array): Promise<BlockIndex> {
    const index = new BlockIndex(base);
    for (let start = 0; start < base.length; start += SLICE_BYTES) {
      index.#add(start, Math.min(start + SLICE_BYTES, base.length));
      await endOfTurn();
    }
    return index;
  }

  /** Returns the first block of the base that starts between `from` and `to` in the target. */
  find(target: Uint8Array, from: number, to: number): Match | null {
    const end = Math.min(to, target.length - BLOCK_BYTES + 1);
    let hash = from < end ? hashAt(target, from) : 0;
    for (let inTarget = from; inTarget < end; inTarget++) {
      const inBase = this.#slots[this.#slotOf(hash)]! - 1;
      if (inBase >= 0 && this.#hasBlock(inBase, target, inTarget)) return { inBase, inTarget };
      const rest = hash - Math.imul(target[inTarget]!, FIRST_FACTOR);
      hash = (Math.imul(rest, MULTIPLIER) + (target[inTarget + BLOCK_BYTES] ?? 0)) | 0;
    }
    return null;
  }

  #add(start: number, end: number): void {
    for (let at = start; at + BLOCK_BYTES <= end; at += BLOCK_BYTES)
      this.#slots[this.#slotOf(hashAt(this.#base, at))] = at + 1;
  }

  #hasBlock(inBase: number, target: Uint8Array, inTarget: number): boolean {
    for (let i = 0; i < BLOCK_BYTES; i++) if (this.#base[inBase + i] !== target[inTarget + i]) return false;
    return true;
  }

  #slotOf(hash: number): number {
    return Math.imul(hash, 0x9e3779b1) >>> this.#shift;
  }
}

function hashAt(bytes: Uint8Array, start: number): number {
  let hash = 0;
  for (let at = start; at < start + BLOCK_BYTES; at++) hash = (Math.imul(hash, MULTIPLIER) + bytes[at]!) | 0;
  return hash;
}

function commonPrefix(a: Uint8Array, b: Uint8Array): number {
  const most = Math.min(a.length, b.length);
  const isSameFrom = (start: number): boolean =>
    Buffer.compare(a.subarray(start, start + COMPARED_BYTES), b.subarray(start, start + COMPARED_BYTES)) === 0;
  let length = 0;
  while (length + COMPARED_BYTES <= most && isSameFrom(length)) length += COMPARED_BYTES;
  while (length < most && a[length] === b[length]) length++;
  return length;
}

function commonSuffix(a: Uint8Array, b: Uint8Array): number {
  const most = Math.min(a.length, b.length);
  let length = 0;
  while (length < most && a[a.length - 1 - length] === b[b.length - 1 - length]) length++;
  return length;
}

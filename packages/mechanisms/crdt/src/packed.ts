/** @file Compact forms of short byte strings. A `Uint8Array` with its own buffer takes about 200 bytes of heap. */
import type { ByteWriter } from '@hypersync/consensus-kit';

/** Bytes in the form in which the state keeps them. A short value is a string with one character per byte. */
export type Packed = string | Uint8Array;

const SHORT_BYTES = 192;
const POOLED_BYTES = 2_048;
const SLAB_BYTES = 16_384;

export const NO_BYTES: Uint8Array = new Uint8Array(0);

export function pack(bytes: Uint8Array): Packed {
  return bytes.length > SHORT_BYTES ? bytes : (Reflect.apply(String.fromCharCode, null, bytes) as string);
}

/** Packs a view without keeping its buffer alive. */
export function packCopy(view: Uint8Array): Packed {
  return view.length > SHORT_BYTES ? view.slice() : pack(view);
}

export function finishPacked(writer: ByteWriter): Packed {
  return writer.length > SHORT_BYTES ? writer.finish() : pack(finishPooled(writer));
}

/** The last result of `unpack`. It is cached because a write unpacks its payload several times in a row. */
let lastUnpacked = { packed: '', bytes: NO_BYTES };

/** Returns the bytes, which the caller must not change. */
export function unpack(packed: Packed): Uint8Array {
  if (typeof packed !== 'string') return packed;
  if (packed === lastUnpacked.packed) return lastUnpacked.bytes;
  const bytes = allocate(packed.length);
  for (let i = 0; i < packed.length; i++) bytes[i] = packed.charCodeAt(i);
  lastUnpacked = { packed, bytes };
  return bytes;
}

/** Returns a writer's bytes for an effect. Short ones share a buffer, because a step may emit one for every key. */
export function finishPooled(writer: ByteWriter): Uint8Array {
  if (writer.length > POOLED_BYTES) return writer.finish();
  const view = allocate(writer.length);
  writer.moveTo(view);
  return view;
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    whole.set(part, offset);
    offset += part.length;
  }
  return whole;
}

let slab = NO_BYTES;
let used = 0;

function allocate(length: number): Uint8Array {
  if (used + length > slab.length) {
    slab = new Uint8Array(SLAB_BYTES);
    used = 0;
  }
  used += length;
  return slab.subarray(used - length, used);
}

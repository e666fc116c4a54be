/** @file Compact forms of short byte strings. A `Uint8Array` with its own buffer takes about 200 bytes of heap. */
import type { ByteWriter } from '@hypersync/consensus-kit';

/** Bytes at rest. Short ones are a string with one character per byte. */
export type Packed = string | Uint8Array;

const SHORT_BYTES = 192;
const SLAB_BYTES = 16_384;

export const NO_BYTES: Uint8Array = new Uint8Array(0);

export function pack(bytes: Uint8Array): Packed {
  return bytes.length > SHORT_BYTES ? bytes : (Reflect.apply(String.fromCharCode, null, bytes) as string);
}

export function unpack(packed: Packed): Uint8Array {
  if (typeof packed !== 'string') return packed;
  const bytes = allocate(packed.length);
  for (let i = 0; i < packed.length; i++) bytes[i] = packed.charCodeAt(i);
  return bytes;
}

/** Returns a writer's bytes for an effect. Short ones share a buffer, because a step may emit one for every key. */
export function finishPooled(writer: ByteWriter): Uint8Array {
  const bytes = writer.finish();
  if (bytes.length > SHORT_BYTES) return bytes;
  const view = allocate(bytes.length);
  view.set(bytes);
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

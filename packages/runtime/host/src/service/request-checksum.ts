import { crc32 } from 'node:zlib';

const FNV_OFFSET_BASIS = 0x811c_9dc5;
const FNV_PRIME = 0x0100_0193;
/** The multiplier of Fibonacci hashing: a prime near 2^32 divided by the golden ratio. */
const GOLDEN_PRIME = 0x9e37_79b1;

/**
 * Returns a 32-bit checksum of a decoded request, which tells a retry from a different request. Every release must
 * compute the same one, so it ignores the order of fields, and any field that is falsy, an empty list or an object of
 * such fields. An empty byte string is not ignored.
 */
export function requestChecksum(value: unknown): number {
  if (value instanceof Uint8Array) return mix(crc32(value), value.length + 1);
  if (Array.isArray(value)) return value.reduce((sum: number, item) => mix(sum, requestChecksum(item)), 0);
  if (!value) return 0;
  if (typeof value === 'string') return textChecksum(value);
  if (typeof value !== 'object') return textChecksum(JSON.stringify(value));
  let sum = 0;
  for (const name in value) {
    // A member of release 0.5.0 does not decode the confirmation of a delete.
    if (name === 'all' && 'type' in value && value.type === 'delete') continue;
    const field = requestChecksum((value as Readonly<Record<string, unknown>>)[name]);
    if (field !== 0) sum ^= mix(textChecksum(name), field);
  }
  return sum >>> 0;
}

/** FNV-1a. For short texts it is faster than a call into zlib. */
function textChecksum(text: string): number {
  let sum = FNV_OFFSET_BASIS;
  for (let i = 0; i < text.length; i++) sum = Math.imul(sum ^ text.charCodeAt(i), FNV_PRIME);
  return sum >>> 0;
}

function mix(one: number, other: number): number {
  const product = Math.imul(Math.imul(one + 1, FNV_PRIME) ^ other, GOLDEN_PRIME);
  return (product ^ (product >>> 15)) >>> 0;
}

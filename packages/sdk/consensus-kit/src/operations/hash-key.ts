import { sha256 } from '../sha256.ts';

/** Encodes a hash as lowercase hex, for use as a key in maps and in the durable image. */
export function hashKey(bytes: Uint8Array): string {
  return bytes.toHex();
}

/** Packs the first 128 bits of a hash into eight UTF-16 code units, as a compact key for large maps. */
export function shortKey(hash: Uint8Array): string {
  const at = (i: number): number => hash[2 * i]! * 256 + hash[2 * i + 1]!;
  return String.fromCharCode(at(0), at(1), at(2), at(3), at(4), at(5), at(6), at(7));
}

/** Returns the SHA-256 of a list of 32-byte hashes, prefixed with a one-byte tag for domain separation. */
export function hashList(tag: number, hashes: readonly Uint8Array[]): Uint8Array {
  const joined = new Uint8Array(1 + 32 * hashes.length);
  joined[0] = tag;
  hashes.forEach((hash, i) => joined.set(hash, 1 + 32 * i));
  return sha256(joined);
}

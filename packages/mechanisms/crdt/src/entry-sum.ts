import { ByteWriter } from '@hypersync/consensus-kit';
import { writeEntry, type Entry } from './entry.ts';

const DIGITS = '0123456789abcdef';

/** The sum of the entries' SHA-256 digests modulo 2^256 (AdHash, Bellare and Micciancio 1997). */
export class EntrySum {
  /** Big-endian. */
  readonly #sum = new Uint8Array(32);

  /** Adds (`sign` 1) or subtracts (-1) an entry. */
  update(sign: 1 | -1, entry: Entry): void {
    const writer = new ByteWriter(512 + entry.payload.length);
    writeEntry(writer, entry);
    const digest = writer.hash();
    let carry = 0;
    for (let i = digest.length - 1; i >= 0; i--) {
      const total = this.#sum[i]! + sign * digest[i]! + carry;
      this.#sum[i] = total;
      carry = total >> 8;
    }
  }

  /** Writes the sum in hex, without leading zeros. */
  writeTo(writer: ByteWriter): void {
    writer.string(toHex(this.#sum).replace(/^0+(?=.)/, ''));
  }
}

/** Encodes a digest as lowercase hex. The shared helper's module needs `TextEncoder`, which the sandbox lacks. */
export function toHex(digest: Uint8Array): string {
  const codes: number[] = [];
  for (let i = 0; i < digest.length; i++) {
    codes.push(DIGITS.charCodeAt(digest[i]! >> 4), DIGITS.charCodeAt(digest[i]! & 15));
  }
  return String.fromCharCode(...codes);
}

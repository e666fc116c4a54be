import { ByteWriter } from '@hypersync/consensus-kit';
import { writeEntry, type Entry } from './entry.ts';

const DIGITS = '0123456789abcdef';
const MAX_RECENT = 1_024;

/** The sum of the entries' SHA-256 digests modulo 2^256 (AdHash, Bellare and Micciancio 1997). */
export class EntrySum {
  /** Big-endian. */
  readonly #sum = new Uint8Array(32);
  /** The digests of recent entries, so that overwriting a busy key hashes only the new value. */
  readonly #recent = new Map<Entry, Uint8Array>();

  /** Adds (`sign` 1) or subtracts (-1) an entry. */
  update(sign: 1 | -1, entry: Entry): void {
    const digest = sign === 1 ? this.#remember(entry) : this.#recall(entry);
    let carry = 0;
    for (let i = digest.length - 1; i >= 0; i--) {
      const total = this.#sum[i]! + sign * digest[i]! + carry;
      this.#sum[i] = total;
      carry = total >> 8;
    }
  }

  #remember(entry: Entry): Uint8Array {
    const digest = digestOf(entry);
    if (this.#recent.size === MAX_RECENT) this.#recent.clear();
    this.#recent.set(entry, digest);
    return digest;
  }

  #recall(entry: Entry): Uint8Array {
    const digest = this.#recent.get(entry) ?? digestOf(entry);
    this.#recent.delete(entry);
    return digest;
  }

  /** Writes the sum in hex, without leading zeros. */
  writeTo(writer: ByteWriter): void {
    writer.string(toHex(this.#sum).replace(/^0+(?=.)/, ''));
  }
}

function digestOf(entry: Entry): Uint8Array {
  const writer = new ByteWriter(512 + entry.payload.length);
  writeEntry(writer, entry);
  return writer.hash();
}

/** Encodes a digest as lowercase hex. The shared helper's module needs `TextEncoder`, which the sandbox lacks. */
export function toHex(digest: Uint8Array): string {
  const codes: number[] = [];
  for (let i = 0; i < digest.length; i++) {
    codes.push(DIGITS.charCodeAt(digest[i]! >> 4), DIGITS.charCodeAt(digest[i]! & 15));
  }
  return String.fromCharCode(...codes);
}

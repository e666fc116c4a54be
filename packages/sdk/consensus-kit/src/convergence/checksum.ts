/**
 * A 64-bit checksum that detects accidental differences between replicas. SHA-256 over a full store would take longer
 * than a step may.
 */
export class Checksum {
  #low = 0x243f6a88;
  #high = 0x13198a2e;

  add(bytes: Uint8Array): void {
    let low = this.#low;
    let high = this.#high;
    for (let i = 0; i < bytes.length; i++) {
      low = Math.imul(low ^ bytes[i]!, 0x85ebca6b);
      low ^= low >>> 15;
      high = Math.imul(high ^ low, 0xc2b2ae35);
      high ^= high >>> 13;
    }
    this.#low = low;
    this.#high = high;
  }

  get hex(): string {
    return [this.#high, this.#low].map((word) => (word >>> 0).toString(16).padStart(8, '0')).join('');
  }
}

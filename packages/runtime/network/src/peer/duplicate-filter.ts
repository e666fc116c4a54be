import { crc32 } from 'node:zlib';

/** Smaller messages are cheap to repeat. */
const MIN_BYTES = 1024;
/** A copy that follows sooner than this is not the result of a timeout. */
const MIN_AGE_MICROS = 30_000;
/** The receiver gets a message's transit time again to answer it, but no more than this. */
const MAX_ANSWER_MICROS = 20_000_000;
const SAMPLE_BYTES = 128;

/** The memory limit of a {@link DuplicateFilter}. */
export interface DuplicateLimits {
  /** What the filter of one lane may keep. It changes with the number of peers. */
  readonly duplicateFilterBytes: number;
}

interface Original {
  readonly bytes: Uint8Array;
  /** The lane's offset after the message. */
  readonly end: number;
  readonly queuedAt: number;
  /** Null until the message has been acknowledged. */
  expiresAt: number | null;
}

/**
 * Recognizes the retransmission of a message that is still on its way, or has only just arrived. TCP does not lose the
 * original, so the copy would only delay later messages.
 */
export class DuplicateFilter {
  /** In the order of sending. */
  readonly #originals = new Map<string, Original>();
  readonly #limits: DuplicateLimits;
  /** The size of the buffers that the originals keep alive. */
  #cost = 0;

  constructor(limits: DuplicateLimits) {
    this.#limits = limits;
  }

  add(channel: number, bytes: Uint8Array, end: number, now: number): void {
    if (bytes.length < MIN_BYTES) return;
    const key = keyOf(channel, bytes);
    this.#delete(key);
    if (this.#cost + bytes.buffer.byteLength > this.#limits.duplicateFilterBytes) return;
    this.#cost += bytes.buffer.byteLength;
    this.#originals.set(key, { bytes, end, queuedAt: now, expiresAt: null });
  }

  has(channel: number, bytes: Uint8Array, now: () => number): boolean {
    if (bytes.length < MIN_BYTES || this.#originals.size === 0) return false;
    const original = this.#originals.get(keyOf(channel, bytes));
    if (original === undefined) return false;
    const isCurrent = now() >= original.queuedAt + MIN_AGE_MICROS && now() < (original.expiresAt ?? Infinity);
    return isCurrent && Buffer.compare(original.bytes, bytes) === 0;
  }

  /** Call when the peer has acknowledged everything up to `offset`. */
  acknowledge(offset: number, now: number): void {
    for (const [key, original] of this.#originals) {
      if (original.end > offset) return;
      original.expiresAt ??= now + Math.min(MAX_ANSWER_MICROS, now - original.queuedAt);
      if (original.expiresAt <= now) this.#delete(key);
    }
  }

  #delete(key: string): void {
    this.#cost -= this.#originals.get(key)?.bytes.buffer.byteLength ?? 0;
    this.#originals.delete(key);
  }
}

function keyOf(channel: number, bytes: Uint8Array): string {
  const ends = crc32(bytes.subarray(-SAMPLE_BYTES), crc32(bytes.subarray(0, SAMPLE_BYTES)));
  return `${channel} ${bytes.length} ${ends}`;
}

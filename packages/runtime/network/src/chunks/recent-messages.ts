import { splitIntoChunks, type Chunk } from './chunking.ts';

/** The size below which a message is not kept, because it is unlikely to share a chunk with another message. */
const MIN_BYTES = 16 * 1024;
/**
 * The size below which a message is kept only while a link is slow. Batches of small writes have such sizes, and
 * keeping each of them would double the full garbage collections of a busy leader.
 */
const LARGE_BYTES = 128 * 1024;
const FAST_BYTES_PER_SECOND = 8 * 1024 * 1024;
/** How long a message is kept. */
export const RETENTION_MICROS = 120_000_000;

interface Entry {
  readonly addedAt: number;
  /** The size of the buffer that the message keeps alive. */
  readonly cost: number;
  chunks: readonly Chunk[] | null;
}

/**
 * The latest large messages that a node has sent or received. They are neither copied nor hashed until a slow link
 * calls for their chunks.
 */
export class RecentMessages {
  /** Oldest first. */
  readonly #entries = new Map<Uint8Array, Entry>();
  readonly #limit: number;
  #cost = 0;
  #slowUntil = Number.NEGATIVE_INFINITY;
  #traffic = { second: 0, bytes: 0, previousBytes: 0 };

  constructor(limit: number) {
    this.#limit = limit;
  }

  add(bytes: Uint8Array, now: () => number): void {
    if (bytes.length < MIN_BYTES || this.#entries.has(bytes)) return;
    if (bytes.length < LARGE_BYTES && now() >= this.#slowUntil) return;
    this.#countTraffic(bytes.length, now());
    // In fast traffic, a message is evicted before a slow link could ask for it, but lives long enough to burden the
    // garbage collector.
    if (this.#traffic.previousBytes > FAST_BYTES_PER_SECOND) return;
    const cost = bytes.buffer.byteLength;
    if (cost > this.#limit) return;
    this.#entries.set(bytes, { addedAt: now(), cost, chunks: null });
    this.#cost += cost;
    this.#evictWhile(() => this.#cost > this.#limit);
  }

  /** Call for each offer of chunks, which only a slow link carries. */
  noteOffer(now: number): void {
    this.#slowUntil = now + RETENTION_MICROS;
  }

  expire(now: number): void {
    this.#evictWhile(({ addedAt }) => now - addedAt >= RETENTION_MICROS);
  }

  chunksOf(bytes: Uint8Array): readonly Chunk[] {
    const entry = this.#entries.get(bytes);
    if (entry === undefined) return splitIntoChunks(bytes);
    entry.chunks ??= splitIntoChunks(bytes);
    return entry.chunks;
  }

  /** Returns views of those of the chunks that some message contains, by digest. */
  find(digests: ReadonlySet<string>): Map<string, Uint8Array> {
    const found = new Map<string, Uint8Array>();
    for (const bytes of this.#entries.keys()) {
      for (const { start, end, digest } of this.chunksOf(bytes)) {
        if (digests.has(digest)) found.set(digest, bytes.subarray(start, end));
      }
    }
    return found;
  }

  #countTraffic(bytes: number, now: number): void {
    const second = Math.floor(now / 1_000_000);
    const last = this.#traffic;
    if (second !== last.second)
      this.#traffic = { second, bytes: 0, previousBytes: second === last.second + 1 ? last.bytes : 0 };
    this.#traffic.bytes += bytes;
  }

  #evictWhile(isDue: (entry: Entry) => boolean): void {
    for (const [bytes, entry] of this.#entries) {
      if (!isDue(entry)) return;
      this.#entries.delete(bytes);
      this.#cost -= entry.cost;
    }
  }
}

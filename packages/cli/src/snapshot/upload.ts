import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';

const CHUNK_BYTES = 256 * 1024;
const MIN_CHUNK_BYTES = 16;
const MAX_WINDOW = 8;
/** A chunk may wait for all the others in its window to be decided. */
const CHUNK_TIMEOUT_MS = 60_000;

/**
 * Sends a stream of bytes as the chunks of a restore. The store ignores a chunk that arrives out of order, and answers
 * each with the offset that it has reached, so every window starts at that offset.
 */
export class Upload {
  readonly #client: Pick<Client, 'execute'>;
  readonly #id: number;
  /** The number of bytes that the store has. */
  #offset: number;
  /** The number of bytes taken from the stream. */
  #length = 0;
  /** The end of what was taken from the stream. It includes everything from `#offset` on. */
  #unsent: Uint8Array[] = [];
  #chunkBytes = CHUNK_BYTES;
  #window = MAX_WINDOW;

  /** @param offset The result of `restore-begin`. */
  constructor(client: Pick<Client, 'execute'>, id: number, offset: number) {
    this.#client = client;
    this.#id = id;
    this.#offset = offset;
  }

  /** Sends the stream, without the part that the store already has, and returns its whole length. */
  async send(stream: AsyncIterable<Uint8Array>): Promise<number> {
    for await (const bytes of readAhead(stream)) {
      this.#length += bytes.length;
      if (this.#length > this.#offset) this.#unsent.push(bytes);
      while (this.#length - this.#offset >= this.#window * this.#chunkBytes) await this.#sendWindow();
    }
    while (this.#offset < this.#length) await this.#sendWindow();
    return this.#length;
  }

  async #sendWindow(): Promise<void> {
    const [start, size] = [this.#offset, this.#chunkBytes];
    const pending = this.#unsent.length === 1 ? this.#unsent[0]! : Buffer.concat(this.#unsent);
    const bytes = pending.subarray(start - this.#length);
    const count = Math.min(this.#window, Math.ceil(bytes.length / size));
    const results = await Promise.allSettled(
      Array.from({ length: count }, (_, i) =>
        this.#sendChunk(start + i * size, bytes.subarray(i * size, (i + 1) * size)),
      ),
    );
    const errors = results.flatMap((result) => (result.status === 'rejected' ? [errorFrom(result.reason)] : []));
    const offsets = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    if (errors.length > 0) this.#shrinkOrThrow(errors);
    else if (offsets[0]! <= start)
      throw new HyperSyncError(
        codes.restoreFailed,
        'The restore was abandoned, and another program has started it again.',
      );
    this.#offset = Math.max(start, ...offsets);
    this.#unsent = this.#offset < this.#length ? [bytes] : [];
    // A mechanism that reorders proposals wastes the rest of a window, so the window follows what gets through.
    this.#window = Math.min(MAX_WINDOW, Math.ceil((this.#offset - start) / size) + 1);
  }

  async #sendChunk(offset: number, bytes: Uint8Array): Promise<number> {
    const request = { type: 'restore-chunk', id: this.#id, offset, bytes } as const;
    return (await this.#client.execute(request, { timeoutMs: CHUNK_TIMEOUT_MS })).offset;
  }

  /** A mechanism rejects a value above its configured limit, which a client cannot look up. */
  #shrinkOrThrow(errors: readonly HyperSyncError[]): void {
    const fatal = errors.filter(({ code }) => code !== codes.operationRejected || this.#chunkBytes <= MIN_CHUNK_BYTES);
    // The chunks after a refused one only report that the restore is gone.
    if (fatal.length > 0) throw fatal.find(({ code }) => code !== codes.restoreFailed) ?? fatal[0]!;
    this.#chunkBytes /= 2;
  }
}

/** Joins a stream into pieces of a window's size, and reads the next while the cluster works on the current one. */
async function* readAhead(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const iterator = stream[Symbol.asyncIterator]();
  const readPiece = async (): Promise<Uint8Array> => {
    const parts: Uint8Array[] = [];
    for (let length = 0; length < MAX_WINDOW * CHUNK_BYTES;) {
      const { done, value } = await iterator.next();
      if (done === true) break;
      parts.push(value);
      length += value.length;
    }
    return Buffer.concat(parts);
  };
  let next = readPiece();
  try {
    for (let piece = await next; piece.length > 0; piece = await next) {
      next = readPiece();
      // Its failure is thrown in the next round, and is not unhandled until then.
      void Promise.allSettled([next]);
      yield piece;
    }
  } finally {
    await Promise.allSettled([next]);
    await iterator.return?.();
  }
}

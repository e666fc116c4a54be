/** @file Encoded messages whose length is known, and whose bytes are produced only when they can be sent. */
import { fieldBytes, fieldPrefix } from '@hypersync/network/protobuf';
import type { Chunk, ValueChunk } from './wire.ts';

/** A protobuf message, or some fields of one. */
export interface Body {
  readonly length: number;
  chunks(): Iterable<Chunk>;
}

/**
 * Concatenates the fields of a message, some of which are already encoded. The generator is a shared function because a
 * transaction has several bodies for each operation, and each generator closure would get its own prototype object.
 */
export function join(...parts: readonly (Body | Uint8Array)[]): Body {
  return { length: parts.reduce((sum, { length }) => sum + length, 0), chunks: () => joinedChunks(parts) };
}

function* joinedChunks(parts: readonly (Body | Uint8Array)[]): Iterable<Chunk> {
  for (const part of parts) yield* part instanceof Uint8Array ? [part, null] : part.chunks();
}

/** Wraps a message as a field of an outer message. */
export function nest(field: number, message: Body): Body {
  return { length: fieldBytes(message.length), chunks: () => nestedChunks(field, message) };
}

function* nestedChunks(field: number, message: Body): Iterable<Chunk> {
  yield fieldPrefix(field, message.length);
  yield* message.chunks();
}

/** A piece ends after this many chunks, which keeps its step short if the entries are tiny. */
const PIECE_CHUNKS = 8192;
/**
 * The most fields that a `WriteFields` chunk may write at once. Such a chunk counts as this many toward `PIECE_CHUNKS`.
 */
export const FIELDS_PER_CHUNK = 256;

/** Cuts a body into pieces. It reads from a value only the part that the piece needs. */
export class Pieces {
  /** The bytes that have not been returned yet. */
  left: number;
  readonly #chunks: Iterator<Chunk, void>;
  readonly #splitsFields: boolean;
  /** The chunk in which the last piece ended, and the number of its bytes that have been returned. */
  #current: Uint8Array | ValueChunk | null = null;
  #offset = 0;
  #last: Buffer | null = null;

  constructor(body: Body, splitsFields: boolean) {
    this.left = body.length;
    this.#chunks = body.chunks()[Symbol.iterator]();
    this.#splitsFields = splitsFields;
  }

  /**
   * Returns the next piece, of up to `bytes`. If fields must stay whole, the piece extends to the end of its last
   * field.
   * @param mayOverwrite Whether the previous piece is no longer in use.
   */
  next(bytes: number, mayOverwrite = false): Buffer {
    const size = Math.min(bytes, this.left);
    const piece = mayOverwrite && this.#last?.length === size ? this.#last : Buffer.allocUnsafe(size);
    if (mayOverwrite) this.#last = piece;
    const length = this.#fill(piece);
    this.left -= length;
    if (length < piece.length) return piece.subarray(0, length);
    const rest = this.#splitsFields ? [] : this.#takeRestOfField();
    return rest.length === 0 ? piece : Buffer.concat([piece, ...rest]);
  }

  /** Fills a piece, and returns the number of bytes written. A piece that is not full ends at the end of a field. */
  #fill(piece: Buffer): number {
    let at = 0;
    for (let chunks = 0; at < piece.length; chunks++) {
      const chunk = this.#current ?? this.#nextChunk();
      if (chunk === null) {
        if (chunks >= PIECE_CHUNKS) break;
      } else if (typeof chunk === 'function') {
        const start = at;
        at = chunk(piece, start);
        if (at > start) chunks += FIELDS_PER_CHUNK;
      } else {
        const part = this.#take(chunk, piece.length - at);
        piece.set(part, at);
        at += part.length;
      }
    }
    return at;
  }

  #takeRestOfField(): Uint8Array[] {
    const parts: Uint8Array[] = [];
    while (this.left > 0) {
      const chunk = this.#current ?? this.#nextChunk();
      if (chunk === null) break;
      // This piece has no room, so the fields follow as ordinary chunks.
      if (typeof chunk === 'function') continue;
      const part = this.#take(chunk, this.left);
      parts.push(part);
      this.left -= part.length;
    }
    return parts;
  }

  #nextChunk(): Chunk {
    const next = this.#chunks.next();
    if (next.done === true) throw new TypeError('The response is shorter than its stated length.');
    return next.value;
  }

  #take(chunk: Uint8Array | ValueChunk, room: number): Uint8Array {
    const size = chunk instanceof Uint8Array ? chunk.length : chunk.entry.size;
    const offset = this.#offset;
    const length = Math.min(size - offset, room);
    const isLast = offset + length === size;
    this.#current = isLast ? null : chunk;
    this.#offset = isLast ? 0 : offset + length;
    if (!(chunk instanceof Uint8Array)) return chunk.source.readValue(chunk.entry, offset, length);
    return length === size ? chunk : chunk.subarray(offset, offset + length);
  }
}

/** Payload that one frame carries at most: what a message on the other lane of the same machine may have to wait for. */
export const FRAME_PAYLOAD = 64 * 1024;

/** What is needed of a gRPC stream; client and server have it alike. */
export interface FrameStream {
  readonly destroyed: boolean;
  readonly writableEnded: boolean;
  on(event: 'data', listener: (frame: Buffer) => void): unknown;
  write(frame: Buffer, written: () => void): unknown;
  end(): unknown;
}

/**
 * Asks for the next frame when the stream can take one, and when the present turn is over: so whatever is to be said within a
 * turn, or while the stream is busy, leaves together, and batching costs no waiting. One frame is under way at a time; the
 * rest waits with its owner, who bounds it.
 */
export class FrameWriter {
  readonly #stream: FrameStream;
  readonly #next: () => Buffer | null;
  #busy = false;
  #ending = false;

  /** `next`: all that is to be said now, null for nothing. */
  constructor(stream: FrameStream, next: () => Buffer | null) {
    this.#stream = stream;
    this.#next = next;
  }

  /** There is something to say. */
  wake(): void {
    if (this.#busy) return;
    this.#busy = true;
    queueMicrotask(this.#flush);
  }

  /** Closes our direction when there is nothing more to say. */
  end(): void {
    this.#ending = true;
    this.wake();
  }

  readonly #flush = (): void => {
    if (this.#stream.writableEnded || this.#stream.destroyed) return;
    const frame = this.#next();
    this.#busy = frame !== null;
    if (frame !== null) this.#stream.write(frame, this.#flush);
    else if (this.#ending) this.#stream.end();
  };
}

/** The same bytes without the methods of Buffer, whose `slice` copies nothing: what is cut out of it is handed to others. */
export function plainView({ buffer, byteOffset, length }: Buffer): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length);
}

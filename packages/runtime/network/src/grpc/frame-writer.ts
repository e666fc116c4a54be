/**
 * Maximum payload of a frame, in bytes. It bounds how long a message on the other lane of the same machine can be
 * delayed.
 */
export const FRAME_PAYLOAD = 64 * 1024;

/** The subset of a gRPC stream that is common to client and server. */
export interface FrameStream {
  readonly destroyed: boolean;
  readonly writableEnded: boolean;
  on(event: 'data', listener: (frame: Buffer) => void): unknown;
  write(frame: Buffer, written: () => void): unknown;
  end(): unknown;
}

/**
 * Pulls the next frame from its owner in a microtask, once the stream can accept one. Everything queued during the
 * current task, or while the stream is busy, therefore leaves as one batch without a timer. One frame is in flight at a
 * time; the owner holds and bounds the rest.
 */
export class FrameWriter {
  readonly #stream: FrameStream;
  readonly #next: () => Buffer | null;
  #busy = false;
  #ending = false;

  /** @param next Returns the next frame, or null if nothing is queued. */
  constructor(stream: FrameStream, next: () => Buffer | null) {
    this.#stream = stream;
    this.#next = next;
  }

  /** Signals that data is queued. */
  wake(): void {
    if (this.#busy) return;
    this.#busy = true;
    queueMicrotask(this.#flush);
  }

  /** Half-closes the stream once everything queued is sent. */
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

/** Returns a plain `Uint8Array` view of a buffer. Consumers expect `slice` to copy, and `Buffer.slice` does not. */
export function plainView({ buffer, byteOffset, length }: Buffer): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length);
}

import { returnBuffer } from '@hypersync/base/buffer-memory';
import { AbiWriter } from '@hypersync/interface';
import { FrameWriter, FRAME_PAYLOAD, type FrameStream } from '../grpc/frame-writer.ts';

/** Concatenates encoded messages into frames and writes them to a stream. */
export class BatchWriter {
  readonly #writer: FrameWriter;
  /** Completed frames. `#last` is the frame being filled. */
  #full: Buffer[] = [];
  readonly #last = new AbiWriter(FRAME_PAYLOAD, 1024);
  #waiters: (() => void)[] = [];
  /** Queued bytes. */
  size = 0;

  /** @param onWritten Called with the size of each frame once the stream has taken it. */
  constructor(stream: FrameStream, onWritten?: (bytes: number) => void) {
    let writing: Buffer | null = null;
    this.#writer = new FrameWriter(stream, () => {
      if (writing !== null) {
        returnBuffer(writing);
        onWritten?.(writing.length);
      }
      writing = this.#takeFrame();
      return writing;
    });
  }

  /**
   * Queues a message. One that is larger than a frame is sent on its own. The caller hands over a `Buffer`, which may
   * be borrowed; any other array is copied.
   */
  add(bytes: Uint8Array): void {
    if (this.#last.length > 0 && this.#last.length + bytes.length > FRAME_PAYLOAD)
      this.#full.push(Buffer.from(this.#last.take().buffer));
    if (bytes.length > FRAME_PAYLOAD) this.#full.push(Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes));
    else this.#last.raw(bytes);
    this.size += bytes.length;
    this.#writer.wake();
  }

  /** Backpressure for producers that can wait. Resolves when less than one frame is queued or the stream is closed. */
  async drained(): Promise<void> {
    if (this.size >= FRAME_PAYLOAD) await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  /** Half-closes the stream once the queue is drained. */
  end(): void {
    this.#writer.end();
  }

  /** Discards the queue after the stream has closed, and releases all waiting producers. */
  abandon(): void {
    this.#full = [];
    this.size = 0;
    this.#last.reset();
    for (const resolve of this.#waiters.splice(0)) resolve();
  }

  #takeFrame(): Buffer | null {
    if (this.size === 0) return null;
    const frame = this.#full.shift() ?? Buffer.from(this.#last.written());
    this.size -= frame.length;
    if (this.size === 0) this.#last.reset();
    if (this.size < FRAME_PAYLOAD) for (const resolve of this.#waiters.splice(0)) resolve();
    return frame;
  }
}

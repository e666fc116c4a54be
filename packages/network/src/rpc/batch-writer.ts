import { BorderWriter } from '@hypersync/interface';
import { FrameWriter, FRAME_PAYLOAD, type FrameStream } from '../grpc/frame-writer.ts';

/** Encoded messages on their way out of a stream, joined to frames. */
export class BatchWriter {
  readonly #writer: FrameWriter;
  /** Frames that are full, and the one after them. */
  #full: Buffer[] = [];
  readonly #last = new BorderWriter(FRAME_PAYLOAD, 1024);
  #roomy: (() => void)[] = [];
  /** Bytes that wait. */
  size = 0;

  constructor(stream: FrameStream) {
    this.#writer = new FrameWriter(stream, () => this.#frame());
  }

  /** Copies it. One that is larger than a frame goes alone. */
  add(bytes: Uint8Array): void {
    if (this.#last.length > 0 && this.#last.length + bytes.length > FRAME_PAYLOAD)
      this.#full.push(Buffer.from(this.#last.take().buffer));
    if (bytes.length > FRAME_PAYLOAD) this.#full.push(Buffer.from(bytes));
    else this.#last.raw(bytes);
    this.size += bytes.length;
    this.#writer.wake();
  }

  /** Resolves when less than a frame waits, or the stream is gone: for those who can wait before they make more. */
  async room(): Promise<void> {
    if (this.size >= FRAME_PAYLOAD) await new Promise<void>((resolve) => this.#roomy.push(resolve));
  }

  /** Closes our direction after what waits. */
  end(): void {
    this.#writer.end();
  }

  /** The stream is gone: lets everybody go who waits for room. */
  abandon(): void {
    [this.#full, this.size] = [[], 0];
    this.#last.reset();
    for (const resolve of this.#roomy.splice(0)) resolve();
  }

  #frame(): Buffer | null {
    if (this.size === 0) return null;
    const frame = this.#full.shift() ?? Buffer.from(this.#last.written());
    this.size -= frame.length;
    if (this.size === 0) this.#last.reset();
    if (this.size < FRAME_PAYLOAD) for (const resolve of this.#roomy.splice(0)) resolve();
    return frame;
  }
}

import type { FrameStream } from '../grpc/frame-writer.ts';
import type { Claim } from '../memory/pool.ts';
import type { Room } from '../memory/response-room.ts';
import type { SocketHolder } from '../memory/socket-holder.ts';
import { BatchWriter } from '../rpc/batch-writer.ts';

/** The replies of one stream. Each keeps its memory until the transport has taken it. */
export class ReplyQueue {
  readonly writer: BatchWriter;
  readonly #holder: SocketHolder;
  /** The replies that are large enough to be counted, with the position in the stream at which each ends. */
  readonly #counted: { readonly claim: Claim; readonly bytes: number; readonly end: number }[] = [];
  #countedBytes = 0;
  #added = 0;
  #written = 0;

  constructor(stream: FrameStream, holder: SocketHolder) {
    this.#holder = holder;
    this.writer = new BatchWriter(stream, (bytes) => this.#onWritten(bytes));
  }

  /**
   * The size of the unread replies that were too small to be counted. The session bounds it by reading no more
   * requests.
   */
  get unboundedBytes(): number {
    return this.#added - this.#written - this.#countedBytes;
  }

  add(reply: Uint8Array, room: Room | null): void {
    const claim = room?.take(reply.length, this.#holder) ?? null;
    this.#added += reply.length;
    this.writer.add(reply);
    if (claim === null) return;
    this.#counted.push({ claim, bytes: reply.length, end: this.#added });
    this.#countedBytes += reply.length;
  }

  /** Drops the replies after the stream has closed. */
  abandon(): void {
    this.writer.abandon();
    this.#onWritten(this.#added - this.#written);
  }

  #onWritten(frameBytes: number): void {
    this.#written += frameBytes;
    this.#holder.noteProgress();
    while (this.#counted.length > 0 && this.#counted[0]!.end <= this.#written) {
      const { claim, bytes } = this.#counted.shift()!;
      this.#countedBytes -= bytes;
      claim.release();
    }
  }
}

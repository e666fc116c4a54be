import { LIMITS } from '@hypersync/base';
import type { Lanes } from '@hypersync/network/server';

/** The smallest piece. Any call may have this much in the transport without reserving memory. */
export const MIN_PIECE_BYTES = 16 * 1024;
/** The largest piece. The allocator maps fresh pages for larger buffers, which costs more than filling them. */
const MAX_PIECE_BYTES = 256 * 1024;
/** The share of the memory that the long responses divide among their next pieces. */
const PIECES_SHARE = 1 / 16;

/** The memory of a listener's responses, and the size of the pieces in which the long ones are sent. */
export class ResponseMemory {
  readonly lanes: Lanes;
  /** The most memory that one answer can use. Only one answer at a time may exceed the limit of its pool. */
  readonly maxAnswerBytes: number;
  #longResponses = 0;

  constructor(lanes: Lanes, maxAnswerBytes = Infinity) {
    this.maxAnswerBytes = maxAnswerBytes;
    this.lanes = lanes;
  }

  /** The size for the next piece of a long response. It shrinks as more long responses are being sent. */
  get pieceBytes(): number {
    const all = PIECES_SHARE * Math.min(this.lanes.large.limit, LIMITS.etcdResponseBytes);
    const even = Math.floor(all / Math.max(1, this.#longResponses));
    return Math.min(Math.max(even, MIN_PIECE_BYTES), MAX_PIECE_BYTES);
  }

  /** Counts a response that is sent in pieces, until the result is disposed. */
  countLongResponse(): Disposable {
    this.#longResponses++;
    return {
      [Symbol.dispose]: () => {
        this.#longResponses--;
      },
    };
  }
}

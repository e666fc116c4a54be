/** @file How both ends of a client's stream tell that a large message is on its way. */

/** The metadata with which a client asks for a receipt, an empty frame, whenever a part of a request has arrived. */
export const RECEIPTS_HEADER = 'hypersync-receipts';

/** Interval at which a connection is sampled. */
export const SAMPLE_MS = 500;

/** Fewer bytes than this between two samples may be only pings. */
const MIN_PROGRESS_BYTES = 1024;

/** Notices the arrival of bytes that do not complete a frame. */
export class ArrivalMeter {
  readonly #socket: { readonly bytesRead: number };
  #counted: number;

  constructor(socket: { readonly bytesRead: number }) {
    this.#socket = socket;
    this.#counted = socket.bytesRead;
  }

  noteFrame(): void {
    this.#counted = this.#socket.bytesRead;
  }

  /** Returns whether an incomplete frame has grown since the last sample. */
  sample(): boolean {
    const arrived = this.#socket.bytesRead - this.#counted;
    this.#counted += arrived;
    return arrived >= MIN_PROGRESS_BYTES;
  }
}

import type { Holder } from './pool.ts';

/** Fewer bytes than this may be only pings. */
const PROGRESS_BYTES = 16 * 1024;

/** Detects a client that has stopped reading, from the number of bytes written to its connection. */
export class SocketHolder implements Holder {
  readonly closeStalled: () => void;
  readonly #socket: { readonly bytesWritten: number };
  #counted = Number.NEGATIVE_INFINITY;
  #since = 0;

  constructor(socket: { readonly bytesWritten: number }, closeStalled: () => void) {
    this.#socket = socket;
    this.closeStalled = closeStalled;
  }

  /** How long the client has not read. It is measured from the first query, so it is free while memory is plentiful. */
  get stalledMs(): number {
    const { bytesWritten } = this.#socket;
    if (bytesWritten - this.#counted >= PROGRESS_BYTES) {
      this.#counted = bytesWritten;
      this.#since = performance.now();
    }
    return performance.now() - this.#since;
  }

  noteProgress(): void {
    this.#counted = Number.NEGATIVE_INFINITY;
  }
}

import { Stream } from 'node:stream';

const CHUNK_BYTES = 64 * 1024;

/**
 * A request body that reports its progress. Unlike a readable stream, it starts from the beginning whenever it is
 * piped, so it can be sent again after a redirect.
 */
export class Upload extends Stream {
  readonly #bytes: Uint8Array;
  readonly #onProgress: () => void;

  constructor(bytes: Uint8Array, onProgress: () => void) {
    super();
    this.#bytes = bytes;
    this.#onProgress = onProgress;
    // npm-registry-fetch adds several error listeners for each redirect.
    this.setMaxListeners(0);
  }

  override pipe<T extends NodeJS.WritableStream>(request: T): T {
    this.#send(request, this.#bytes);
    return request;
  }

  /** npm-registry-fetch requires this method. Sending stops when the request is destroyed, and nothing else is held. */
  destroy(): void {}

  #send(request: NodeJS.WritableStream, rest: Uint8Array): void {
    this.#onProgress();
    if (rest.length === 0) request.end();
    else {
      request.write(rest.subarray(0, CHUNK_BYTES), (error) => {
        if (!error) this.#send(request, rest.subarray(CHUNK_BYTES));
      });
    }
  }
}

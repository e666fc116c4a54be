import type { Readable } from 'node:stream';
import { MessageTooLarge } from '../errors.ts';
import { invalidJson, ObjectScanner } from './json-request.ts';

/** Room for the names and whitespace in a request with many operations. */
const SYNTAX_BYTES = 64 * 1024;

/** The JSON objects in the body of a request. It reads only while one is asked for, so a client cannot fill memory. */
export class RequestBody {
  readonly #request: Readable;
  readonly #scanner = new ObjectScanner();
  /** What followed the last object in its chunk. */
  #rest: Buffer | null = null;
  #hasEnded = false;
  #isDiscarded = false;
  #wake: (() => void) | null = null;

  constructor(request: Readable) {
    this.#request = request;
    request.on('readable', this.#onReadable);
    request.once('end', () => {
      this.#hasEnded = true;
      this.#onReadable();
    });
  }

  /**
   * Resolves with the text of the next object, or with null after the last one or once the body is discarded.
   *
   * @param maxBytes The limit for the message in protobuf. Its text may be twice as long.
   * @throws A status if the body is too long, or is not a sequence of objects.
   */
  async next(maxBytes: number): Promise<string | null> {
    const parts: Buffer[] = [];
    let length = 0;
    for (let chunk = await this.#read(); chunk !== null; chunk = await this.#read()) {
      const end = this.#scanner.scan(chunk);
      length += end === -1 ? chunk.length : end;
      // Base64 has three bytes in four characters.
      if (length > 2 * maxBytes + SYNTAX_BYTES) throw new MessageTooLarge(Math.ceil(0.75 * length), maxBytes);
      parts.push(chunk);
      if (end === -1) continue;
      this.#rest = chunk.subarray(end);
      return Buffer.concat(parts, length).toString();
    }
    if (this.#scanner.isInObject && !this.#isDiscarded) throw invalidJson('it ends within an object');
    return null;
  }

  /** Drops the rest, so that the client can finish sending and the connection can carry another request. */
  discard(): void {
    this.#isDiscarded = true;
    this.#request.off('readable', this.#onReadable).on('data', () => {});
    this.#onReadable();
  }

  readonly #onReadable = (): void => this.#wake?.();

  async #read(): Promise<Buffer | null> {
    while (!this.#isDiscarded) {
      const chunk = this.#rest ?? (this.#request.read() as Buffer | null);
      this.#rest = null;
      if (chunk !== null || this.#hasEnded) return chunk;
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    return null;
  }
}

import type { Readable } from 'node:stream';
import { CountedBody, overheadOfJson, type Intake } from '@hypersync/network/server';
import { MessageTooLarge } from '../errors.ts';
import { invalidJson, ObjectScanner } from './json-request.ts';

/** Room for the names and whitespace in a request with many operations. */
const SYNTAX_BYTES = 64 * 1024;

/**
 * Reads the JSON objects in the body of a request. It reads only while an object is being asked for, so a client cannot
 * fill the memory.
 */
export class RequestBody {
  readonly #request: Readable;
  readonly #contentLength: number;
  readonly #scanner = new ObjectScanner();
  /** What followed the last object in its chunk. */
  #rest: Buffer | null = null;
  #hasEnded = false;
  #isDiscarded = false;
  #refusal: Error | null = null;
  #wake: (() => void) | null = null;

  constructor(request: Readable, contentLength: number) {
    this.#contentLength = contentLength;
    this.#request = request;
    request.on('readable', this.#onReadable);
    request.once('end', () => {
      this.#hasEnded = true;
      this.#onReadable();
    });
  }

  /**
   * Resolves with the text of the next object once its memory is granted, or with null after the last object or a
   * `discard`.
   *
   * @param maxBytes The limit for the message in protobuf. Its text may be twice as long.
   * @throws A status if the body is too long, or is not a sequence of objects.
   */
  async next(maxBytes: number, intake: Intake): Promise<string | null> {
    const parts: Buffer[] = [];
    const maxLength = 2 * maxBytes + SYNTAX_BYTES;
    const counted = new CountedBody(intake, Math.min(this.#contentLength, maxLength), (refusal) => {
      this.#refusal = refusal;
      intake.close();
      this.discard();
    });
    for (let chunk = await this.#read(); chunk !== null; chunk = await this.#read()) {
      const end = this.#scanner.scan(chunk);
      const length = counted.length + (end ?? chunk.length);
      // Base64 has three bytes in four characters.
      if (length > maxLength) throw new MessageTooLarge(Math.ceil(0.75 * length), maxBytes);
      parts.push(chunk);
      if (end === null) {
        await counted.add(chunk.length);
        continue;
      }
      this.#rest = chunk.subarray(end);
      const json = Buffer.concat(parts.splice(0), length);
      await intake.admit(length, overheadOfJson(json));
      return json.toString();
    }
    if (this.#refusal !== null) throw this.#refusal;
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

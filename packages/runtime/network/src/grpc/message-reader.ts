import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { gunzip, inflate } from 'node:zlib';
import { FREE_REQUEST_BYTES, type Intake } from '../memory/intake.ts';
import { RequestPacer } from './request-pacer.ts';

/** A gRPC message starts with a flag for compression and its length as 32 bits. */
export const PREFIX_BYTES = 5;

const DECOMPRESSORS = new Map([
  ['gzip', promisify(gunzip)],
  ['deflate', promisify(inflate)],
]);
/** The highest ratio that the deflate format can reach. */
const MAX_EXPANSION = 1032;

/** All listeners of a process share its event loop. */
const pacer = new RequestPacer();

/** How a service words the errors of its input. */
export interface InputErrors {
  malformed(): Error;
  /** The client has broken a rule of gRPC's framing. */
  violation(message: string): Error;
  unknownEncoding(): Error;
  tooLarge(length: number, maxBytes: number): Error;
}

/** What a `MessageReader` reads from, and how it counts memory. */
export interface ReaderDeps {
  /** The stream to pause and resume. Its owner passes the stream's events on to `add` and `end`. */
  readonly stream: Pick<Readable, 'pause' | 'resume'>;
  /** The call's `grpc-encoding`, or an empty string. */
  readonly encoding: string;
  /** Holds the message back until the input has ended without a second one. */
  readonly isUnary?: boolean;
  readonly intake: Intake;
  readonly errors: InputErrors;
  /** Returns the memory that the work for a message needs beyond its size. */
  readonly overheadOf?: ((message: Buffer) => number) | undefined;
}

interface Receiver {
  readonly maxBytes: number;
  readonly resolve: (message: Buffer | null) => void;
  readonly reject: (error: unknown) => void;
}

type Phase =
  | { readonly kind: 'prefix' | 'waiting' }
  | { readonly kind: 'body'; readonly message: Buffer; readonly isCompressed: boolean; filled: number }
  | { readonly kind: 'closed'; readonly error: unknown };

const PREFIX: Phase = { kind: 'prefix' };
const WAITING: Phase = { kind: 'waiting' };
const DISCARDED: Phase = { kind: 'closed', error: null };

/** Splits a stream into gRPC messages. It holds the client back unless a message is wanted and has memory. */
export class MessageReader {
  readonly #deps: ReaderDeps;
  #chunks: Buffer[] = [];
  #buffered = 0;
  #phase = PREFIX;
  /** The bytes of a refused message that are still to come. */
  #skipping = 0;
  #receiver: Receiver | null = null;
  #hasEnded = false;

  constructor(deps: ReaderDeps) {
    this.#deps = deps;
  }

  /**
   * Resolves with the next message once the intake has admitted it, or with null after the last one. The caller takes
   * its memory from the intake before it asks for another.
   *
   * @throws The error for a message above `maxBytes`, which is skipped. Any other error is final.
   */
  next(maxBytes: number): Promise<Buffer | null> {
    return new Promise((resolve, reject) => {
      this.#receiver = { maxBytes, resolve, reject };
      this.#advance();
    });
  }

  /** Drops all input from now on. */
  discard(): void {
    this.#close(DISCARDED);
  }

  end(): void {
    this.#hasEnded = true;
    this.#advance();
  }

  add(chunk: Buffer): void {
    const skipped = Math.min(this.#skipping, chunk.length);
    this.#skipping -= skipped;
    if (skipped === chunk.length) return;
    const rest = skipped === 0 ? chunk : chunk.subarray(skipped);
    // A small chunk that has to wait must not keep the socket's buffer alive.
    this.#chunks.push(this.#isReading || rest.length > FREE_REQUEST_BYTES ? rest : Buffer.from(rest));
    this.#buffered += rest.length;
    this.#advance();
  }

  get #isReading(): boolean {
    return this.#receiver !== null && this.#phase !== WAITING;
  }

  #advance(): void {
    const { stream, intake, errors } = this.#deps;
    try {
      if (this.#receiver !== null) this.#read(this.#receiver.maxBytes);
      if (!this.#isReading) {
        if (this.#buffered <= FREE_REQUEST_BYTES) return;
        stream.pause();
        intake.pause();
      } else if (!this.#hasEnded) {
        intake.resume();
        stream.resume();
      } else if (this.#phase === PREFIX && this.#buffered === 0) this.#takeReceiver()?.resolve(null);
      else throw errors.malformed();
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  #read(maxBytes: number): void {
    if (this.#phase === PREFIX && this.#buffered >= PREFIX_BYTES) this.#readPrefix(maxBytes);
    const phase = this.#phase;
    if (phase === DISCARDED) this.#takeReceiver()?.resolve(null);
    else if (phase.kind === 'closed') this.#takeReceiver()?.reject(phase.error);
    if (phase.kind !== 'body') return;

    const { message } = phase;
    const length = Math.min(this.#buffered, message.length - phase.filled);
    this.#consume(length, message, phase.filled);
    this.#deps.intake.noteArrival(length);
    phase.filled += length;
    if (phase.filled < message.length) return;
    if (this.#deps.isUnary === true) {
      if (this.#buffered > 0) throw this.#deps.errors.violation('A unary call must have exactly one message.');
      if (!this.#hasEnded) return;
    }

    if (phase.isCompressed) this.#decompress(message, maxBytes);
    else this.#admit(message);
  }

  #readPrefix(maxBytes: number): void {
    const first = this.#chunks[0]!;
    const prefix = first.length >= PREFIX_BYTES ? first : Buffer.concat(this.#chunks, PREFIX_BYTES);
    const length = prefix.readUInt32BE(1);
    if (prefix[0]! > 1) throw this.#deps.errors.violation('The compressed flag of a message must be 0 or 1.');
    const isCompressed = prefix[0] !== 0;
    this.#consume(PREFIX_BYTES);
    if (length > maxBytes) {
      const arrived = Math.min(length, this.#buffered);
      this.#consume(arrived);
      this.#skipping = length - arrived;
      return this.#refuseSize(length, maxBytes);
    }

    const { intake } = this.#deps;
    const bytes = isCompressed && length > intake.shortBytes ? maxBytes : length;
    const waiting = length <= this.#buffered ? null : intake.expect(bytes, (error) => this.#fail(error));
    this.#after(waiting, () => {
      this.#phase = { kind: 'body', message: Buffer.allocUnsafe(length), isCompressed, filled: 0 };
    });
  }

  #decompress(message: Buffer, maxBytes: number): void {
    const { encoding, intake, errors } = this.#deps;
    if (encoding === '' || encoding === 'identity')
      throw errors.violation('The message is marked as compressed, but the call names no compression.');
    const decompress = DECOMPRESSORS.get(encoding);
    if (decompress === undefined) throw errors.unknownEncoding();
    this.#after(intake.admit(Math.min(maxBytes, MAX_EXPANSION * message.length), 0, message.length), () => {
      let plain: Buffer | null = null;
      const done = decompress(message, { maxOutputLength: maxBytes }).then(
        (output) => void (plain = output),
        (thrown: unknown) => {
          if (!(thrown instanceof RangeError)) throw errors.malformed();
        },
      );
      this.#after(done, () => (plain === null ? this.#refuseSize(maxBytes + 1, maxBytes) : this.#admit(plain)));
    });
  }

  #admit(message: Buffer): void {
    const { intake, overheadOf } = this.#deps;
    const deliver = (): void => {
      this.#phase = PREFIX;
      this.#takeReceiver()?.resolve(message);
    };
    this.#after(intake.admit(message.length, overheadOf?.(message)), () => this.#after(pacer.admit(), deliver));
  }

  #refuseSize(length: number, maxBytes: number): void {
    this.#phase = PREFIX;
    this.#deps.intake.take()?.release();
    this.#takeReceiver()?.reject(this.#deps.errors.tooLarge(length, maxBytes));
  }

  /** Takes the next step at once, or after a wait unless the reader has been closed by then. */
  #after(waiting: Promise<void> | null, step: () => void): void {
    if (waiting === null) return step();
    this.#phase = WAITING;
    waiting
      .then(() => {
        if (this.#phase === WAITING) step();
        this.#advance();
      })
      .catch((thrown: unknown) => this.#fail(thrown));
  }

  #takeReceiver(): Receiver | null {
    const receiver = this.#receiver;
    this.#receiver = null;
    return receiver;
  }

  #fail(error: unknown): void {
    this.#close({ kind: 'closed', error });
  }

  #close(phase: Phase): void {
    if (this.#phase.kind === 'closed') return;
    this.#phase = phase;
    this.#skipping = Number.POSITIVE_INFINITY;
    this.#chunks = [];
    this.#buffered = 0;
    this.#deps.intake.close();
    this.#deps.stream.resume();
    this.#advance();
  }

  /** Removes bytes from the buffered chunks, and copies them if there is a target. */
  #consume(length: number, target?: Buffer, offset = 0): void {
    this.#buffered -= length;
    for (let done = 0; done < length;) {
      const chunk = this.#chunks[0]!;
      const part = Math.min(chunk.length, length - done);
      if (target !== undefined) chunk.copy(target, offset + done, 0, part);
      if (part === chunk.length) this.#chunks.shift();
      else this.#chunks[0] = chunk.subarray(part);
      done += part;
    }
  }
}

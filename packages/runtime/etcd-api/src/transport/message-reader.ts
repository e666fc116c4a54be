import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { gunzip, inflate } from 'node:zlib';
import { status } from '@grpc/grpc-js';
import { EtcdError, etcdError, MessageTooLarge } from '../errors.ts';

/** A gRPC message starts with a flag for compression and its length as 32 bits. */
export const PREFIX_BYTES = 5;

const DECOMPRESSORS = new Map([
  ['gzip', promisify(gunzip)],
  ['deflate', promisify(inflate)],
]);

interface Receiver {
  readonly maxBytes: number;
  readonly resolve: (message: Buffer | Promise<Buffer> | null) => void;
  readonly reject: (error: unknown) => void;
}

/** Splits a stream into gRPC messages. It reads only while a message is wanted, which holds the client back. */
export class MessageReader {
  readonly #stream: Pick<Readable, 'pause' | 'resume'>;
  readonly #encoding: string;
  #chunks: Buffer[] = [];
  #buffered = 0;
  /** The prefix of the message whose body is awaited. */
  #prefix: Buffer | null = null;
  /** The bytes of a refused message that are still to come. */
  #skipping = 0;
  #receiver: Receiver | null = null;
  #hasEnded = false;

  /**
   * @param stream Its owner passes its events on to `add` and `end`.
   * @param encoding The call's `grpc-encoding`.
   */
  constructor(stream: Pick<Readable, 'pause' | 'resume'>, encoding: string) {
    this.#stream = stream;
    this.#encoding = encoding;
  }

  /** See `Call.receive`. */
  next(maxBytes: number): Promise<Buffer | null> {
    return new Promise((resolve, reject) => {
      this.#receiver = { maxBytes, resolve, reject };
      this.#deliver();
      if (this.#receiver !== null) this.#stream.resume();
    });
  }

  /** Drops all input from now on. */
  discard(): void {
    this.#skipping = Number.POSITIVE_INFINITY;
    this.#chunks = [];
    this.#buffered = 0;
    this.#prefix = null;
    this.end();
    this.#stream.resume();
  }

  end(): void {
    this.#hasEnded = true;
    this.#deliver();
  }

  add(chunk: Buffer): void {
    const receiver = this.#receiver;
    const isBetweenMessages = this.#buffered === 0 && this.#prefix === null && this.#skipping === 0;
    if (receiver !== null && isBetweenMessages && isOnePlainMessage(chunk, receiver.maxBytes)) {
      this.#receiver = null;
      return receiver.resolve(Buffer.from(chunk.subarray(PREFIX_BYTES)));
    }
    const skipped = Math.min(this.#skipping, chunk.length);
    this.#skipping -= skipped;
    if (skipped === chunk.length) return;
    this.#chunks.push(skipped === 0 ? chunk : chunk.subarray(skipped));
    this.#buffered += chunk.length - skipped;
    if (this.#receiver === null) this.#stream.pause();
    else this.#deliver();
  }

  #deliver(): void {
    const receiver = this.#receiver;
    if (receiver === null) return;
    try {
      const message = this.#read(receiver.maxBytes);
      if (message === null && !this.#hasEnded) return;
      if (message === null && (this.#prefix !== null || this.#buffered > 0)) throw etcdError('malformed');
      receiver.resolve(message);
    } catch (thrown) {
      receiver.reject(thrown);
    }
    this.#receiver = null;
  }

  /** Returns the next message, or null if it is not complete. */
  #read(maxBytes: number): Buffer | Promise<Buffer> | null {
    if (this.#prefix === null && this.#buffered < PREFIX_BYTES) return null;
    const prefix = (this.#prefix ??= this.#take(PREFIX_BYTES));
    const length = prefix.readUInt32BE(1);
    if (length <= maxBytes && this.#buffered < length) return null;
    this.#prefix = null;
    if (length > maxBytes) {
      const arrived = Math.min(length, this.#buffered);
      this.#drop(arrived);
      this.#skipping = length - arrived;
      throw new MessageTooLarge(length, maxBytes);
    }
    const message = this.#take(length);
    return prefix[0] === 0 ? message : decompress(message, this.#encoding, maxBytes);
  }

  /** Returns a copy, so that a small message does not keep the socket's buffer alive. */
  #take(length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    let at = 0;
    for (const chunk of this.#chunks) {
      if (at === length) break;
      at += chunk.copy(bytes, at);
    }
    this.#drop(length);
    return bytes;
  }

  #drop(length: number): void {
    this.#buffered -= length;
    let whole = 0;
    let left = length;
    for (const chunk of this.#chunks) {
      if (chunk.length > left) {
        this.#chunks[whole] = chunk.subarray(left);
        break;
      }
      left -= chunk.length;
      whole++;
    }
    this.#chunks.splice(0, whole);
  }
}

/** Whether a chunk is exactly one uncompressed message within the limit, as that of a small request usually is. */
function isOnePlainMessage(chunk: Buffer, maxBytes: number): boolean {
  const length = chunk.length - PREFIX_BYTES;
  return length >= 0 && length <= maxBytes && chunk[0] === 0 && chunk.readUInt32BE(1) === length;
}

async function decompress(message: Buffer, encoding: string, maxBytes: number): Promise<Buffer> {
  const decompressor = DECOMPRESSORS.get(encoding);
  if (decompressor === undefined)
    throw new EtcdError(status.UNIMPLEMENTED, 'grpc: Only the encodings gzip and deflate are supported.');
  try {
    return await decompressor(message, { maxOutputLength: maxBytes });
  } catch (thrown) {
    throw thrown instanceof RangeError ? new MessageTooLarge(maxBytes + 1, maxBytes) : etcdError('malformed');
  }
}

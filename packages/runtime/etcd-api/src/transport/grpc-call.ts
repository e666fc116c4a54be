import { constants, type IncomingHttpHeaders, type OutgoingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import { MAX_TIMER_MS } from '@hypersync/base/duration';
import { status } from '@grpc/grpc-js';
import {
  MessageReader,
  MIN_SLICE_BYTES,
  PREFIX_BYTES,
  sliceWrites,
  type InputErrors,
  type Intake,
} from '@hypersync/network/server';
import type { Call } from '../call.ts';
import { EtcdError, etcdError, MessageTooLarge } from '../errors.ts';
import type { ClientConnection } from './client-connection.ts';
import { parseTimeout, type Violation } from './grpc-headers.ts';

const RESPONSE_HEADERS = {
  ':status': 200,
  'content-type': 'application/grpc+proto',
  'grpc-accept-encoding': 'identity,deflate,gzip',
};
/** The same headers as a flat list of names and values, which Node.js processes faster than an object. */
const RAW_RESPONSE_HEADERS = Object.entries(RESPONSE_HEADERS).flatMap(([name, value]) => [name, String(value)]);
/** The options of a response with trailers. As in etcd, it has no date header. */
const WITH_TRAILERS = { waitForTrailers: true, sendDate: false };
const OK: OutgoingHttpHeaders = { 'grpc-status': status.OK };

/** Up to this size, copying a message behind its prefix is cheaper than a second write. */
const COPIED_BYTES = 4096;
/** How long a client may go on sending after it was told the status. */
const LINGER_MS = 1000;
/** The methods that are not unary. */
const STREAMING = /\/(Watch|LeaseKeepAlive|Observe|Snapshot)$/;

const INPUT_ERRORS: InputErrors = {
  malformed: () => etcdError('malformed'),
  violation: (message) => new EtcdError(status.INTERNAL, `grpc: ${message}`),
  unknownEncoding: () =>
    new EtcdError(status.UNIMPLEMENTED, 'grpc: Only the encodings gzip and deflate are supported.'),
  tooLarge: (length, maxBytes) => new MessageTooLarge(length, maxBytes),
};

function ignore(): void {}

const CALL = Symbol('call');

/**
 * A stream refers to its call only through this property, which is cleared when it closes. Node.js keeps its streams in
 * a `Map`, whose old hash tables retain them until the next full collection, and listeners that are closures would
 * retain the whole call with them.
 */
type CallStream = ServerHttp2Stream & { [CALL]?: GrpcCall | undefined };
type StreamListener = (this: CallStream, chunk: Buffer) => void;

/** A call in gRPC's protocol over one HTTP/2 stream. */
export class GrpcCall implements Call {
  readonly connection: ClientConnection;
  readonly splitsFields = true;
  readonly #sliceBytes: number;
  readonly #stream: ServerHttp2Stream;
  readonly #headers: IncomingHttpHeaders;
  #reader: MessageReader | null = null;
  /** The listeners of `onClose`, or null once they have been called. */
  #closeListeners: (() => void)[] | null = [];
  #trailers: OutgoingHttpHeaders | null = null;
  /** Times the call's deadline. After the status has been sent, it times the reset of the stream instead. */
  #timer: NodeJS.Timeout | undefined;

  /** The event listeners, which all streams share. Each is called with its stream as `this`. */
  static readonly #listeners: Record<'data' | 'end' | 'wantTrailers' | 'close', StreamListener> = {
    data(this: CallStream, chunk: Buffer): void {
      const call = this[CALL];
      if (call === undefined) return;
      call.connection.noteInput(chunk.length);
      call.#reader?.add(chunk);
    },
    end(this: CallStream): void {
      const call = this[CALL];
      if (call !== undefined) call.#reader?.end();
    },
    wantTrailers(this: CallStream): void {
      const call = this[CALL];
      if (call !== undefined) call.#sendTrailers();
    },
    close(this: CallStream): void {
      const call = this[CALL];
      this[CALL] = undefined;
      if (call !== undefined) call.#closed();
    },
  };

  constructor(stream: CallStream, headers: IncomingHttpHeaders, connection: ClientConnection, sliceBytes: number) {
    this.connection = connection;
    this.#sliceBytes = sliceBytes;
    this.#stream = stream;
    this.#headers = headers;
    const listeners = GrpcCall.#listeners;
    stream[CALL] = this;
    stream.on('data', listeners.data);
    stream.on('end', listeners.end);
    stream.on('error', ignore); // 'close' follows.
    stream.on('close', listeners.close);
    // A reset by the client also emits 'end'. The call is closed first, so that the reset does not look like the end of
    // the requests.
    stream.on('aborted', listeners.close);
    const timeoutMs = parseTimeout(this.header('grpc-timeout'));
    if (timeoutMs <= MAX_TIMER_MS) this.#timer = setTimeout(() => this.#expire(), timeoutMs);
  }

  header(name: string): string {
    const value = this.#headers[name] ?? '';
    return typeof value === 'string' ? value : (value[0] ?? '');
  }

  open(intake: Intake, overheadOf?: (request: Buffer) => number): void {
    const encoding = this.header('grpc-encoding');
    const isUnary = !STREAMING.test(this.header(':path'));
    this.#reader = new MessageReader({
      stream: this.#stream,
      encoding,
      isUnary,
      intake,
      errors: INPUT_ERRORS,
      overheadOf,
    });
  }

  receive(maxBytes: number): Promise<Buffer | null> {
    return this.#reader?.next(maxBytes) ?? Promise.resolve(null);
  }

  sendHeaders(): void {
    const stream = this.#stream;
    if (stream.headersSent || !this.#isWritable) return;
    stream.respond(RAW_RESPONSE_HEADERS, WITH_TRAILERS);
    stream.on('wantTrailers', GrpcCall.#listeners.wantTrailers);
  }

  send(message: Uint8Array, taken: () => void): void {
    if (message.length > COPIED_BYTES) {
      this.beginMessage(message.length);
      return this.sendPiece(message, taken);
    }
    const frame = frameFor(message.length, message.length);
    frame.set(message, PREFIX_BYTES);
    this.sendPiece(frame, taken);
  }

  beginMessage(length: number): void {
    this.sendPiece(frameFor(length, 0), ignore);
  }

  sendPiece(piece: Uint8Array, taken: () => void): void {
    if (!this.#isWritable) return;
    this.sendHeaders();
    if (this.#stream.writableLength + piece.length > MIN_SLICE_BYTES) sliceWrites(this.#stream, this.#sliceBytes);
    this.#stream.write(piece, taken);
  }

  end(): void {
    this.#finish(OK);
  }

  fail(code: status, message: string): void {
    this.#finish({ 'grpc-status': code, 'grpc-message': encodeURI(message.toWellFormed()) });
  }

  /** Answers a call that will not be served. */
  refuse({ httpStatus, code, message }: Violation): void {
    this.#finish({ ':status': httpStatus, 'grpc-status': code, 'grpc-message': message });
  }

  close(): void {
    // This code makes Go's client resume a watch, but not repeat a write.
    this.#stream.close(constants.NGHTTP2_INTERNAL_ERROR);
    this.#stream.destroy();
  }

  onClose(listener: () => void): void {
    if (this.#closeListeners === null) listener();
    else this.#closeListeners.push(listener);
  }

  get #isWritable(): boolean {
    return this.#trailers === null && !this.#stream.closed && !this.#stream.destroyed;
  }

  #finish(trailers: OutgoingHttpHeaders): void {
    if (!this.#isWritable) return;
    this.#trailers = trailers;
    this.#reader?.discard();
    if (this.#stream.headersSent) return void this.#stream.end();
    this.#stream.respond({ ...RESPONSE_HEADERS, ...trailers }, { endStream: true });
    this.#linger();
  }

  #sendTrailers(): void {
    this.#stream.sendTrailers(this.#trailers ?? OK);
    this.#linger();
  }

  /** Resets the stream later if the client does not end its side. An immediate reset could overtake the status. */
  #linger(): void {
    clearTimeout(this.#timer);
    if (!this.#stream.readableEnded) this.#timer = setTimeout(() => this.#stream.close(), LINGER_MS).unref();
  }

  #expire(): void {
    if (this.#stream.writableLength > 0) this.#stream.close(constants.NGHTTP2_CANCEL);
    else this.fail(status.DEADLINE_EXCEEDED, 'context deadline exceeded');
    this.#notifyClosed();
  }

  #closed(): void {
    clearTimeout(this.#timer);
    this.#notifyClosed();
    this.#reader?.discard();
  }

  #notifyClosed(): void {
    const listeners = this.#closeListeners ?? [];
    this.#closeListeners = null;
    for (const listener of listeners) listener();
  }
}

/** Returns the prefix of a message of this length, followed by `room` bytes to fill. */
function frameFor(length: number, room: number): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + room);
  frame[0] = 0;
  frame.writeUInt32BE(length, 1);
  return frame;
}

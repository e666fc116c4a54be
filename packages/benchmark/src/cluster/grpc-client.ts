/**
 * @file A minimal gRPC client. It writes HTTP/2 frames itself, because `node:http2` spends more CPU on a call than some
 * servers do, and the benchmark's client shares its cores with the servers.
 */
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';

const [DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE] = [0, 1, 3, 4, 6, 7, 8];
const [END_STREAM, ACK, END_HEADERS] = [1, 1, 4];
const [MAX_CONCURRENT_STREAMS, INITIAL_WINDOW_SIZE] = [3, 4];
const FRAME_HEADER = 9;
/** A gRPC message starts with a compression flag and its length. */
const MESSAGE_HEADER = 5;
const MAX_FRAME = 16_384;
const DEFAULT_WINDOW = 65_535;
const WINDOW = 2 ** 30;
/** The index of the newest entry in HPACK's dynamic table. */
const FIRST_DYNAMIC = 62;

/** The callbacks of a gRPC stream. */
export interface Listener {
  readonly onMessage: (message: Buffer) => void;
  /** The error is null if the server ended the stream after a complete message, or without any. */
  readonly onEnd: (error: Error | null) => void;
}

interface Call extends Listener {
  readonly path: string;
  /** The ID of the call's stream. It is 0, which HTTP/2 gives to no stream, until the headers are sent. */
  stream: number;
  /** The server's window updates minus the bytes sent. */
  credit: number;
  unacknowledged: number;
  /** The start of an incomplete message, and its size. */
  chunks: Buffer[];
  buffered: number;
  /** The size at which the next prefix or message is complete. */
  needed: number;
}

interface Outgoing {
  readonly call: Call;
  /** What is still to be sent of the message with its gRPC prefix. */
  body: Buffer;
  readonly isLast: boolean;
}

const EMPTY: Buffer = Buffer.alloc(0);

/**
 * One gRPC connection. The messages of one turn of the event loop are sent in one write.
 *
 * The connection does not decode the server's headers. A unary call that fails has no reply message, so a call counts
 * as successful if its stream ends with a complete message. The server must keep a header table of at least the default
 * size, and must not pad its frames.
 */
export class GrpcConnection {
  readonly #socket: Socket;
  readonly #scheme: number;
  readonly #authority: string;
  readonly #open = new Map<number, Call>();
  #waiting: Outgoing[] = [];
  #isFlushDue = false;
  /** The names and values in the server's dynamic table, newest first. */
  readonly #table: string[] = [];
  readonly #blocks = new Map<string, Buffer>();
  #unread = EMPTY;
  #nextStream = 1;
  #sendWindow = DEFAULT_WINDOW;
  #initialWindow = DEFAULT_WINDOW;
  #unacknowledged = 0;
  /** Null until the server's settings have arrived. */
  #maxStreams: number | null = null;
  #failure: Error | null = null;

  constructor(address: string, tls: ConnectionOptions | null) {
    const [host, port] = address.split(':') as [string, string];
    const target = { host, port: Number(port) };
    this.#socket = tls === null ? connectTcp(target) : connectTls({ ...target, ...tls, ALPNProtocols: ['h2'] });
    this.#scheme = tls === null ? 0x86 : 0x87;
    this.#authority = address;
    this.#socket.setNoDelay(true);
    this.#socket.on('data', (bytes: Buffer) => this.#receive(bytes));
    this.#socket
      .on('error', (error) => this.#fail(error))
      .on('close', () => this.#fail(new Error('The connection is closed.')));
    const initialWindow = Buffer.concat([Buffer.of(0, INITIAL_WINDOW_SIZE), uint32(WINDOW)]);
    const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    this.#socket.write(
      Buffer.concat([preface, frame(SETTINGS, 0, 0, initialWindow), frame(WINDOW_UPDATE, 0, 0, uint32(WINDOW))]),
    );
  }

  /** Makes a unary call. */
  call(path: string, message: Buffer): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      let reply: Buffer | undefined;
      const call = newCall(path, {
        onMessage: (received) => (reply = received),
        onEnd: (error) => (error === null && reply ? resolve(reply) : reject(error ?? new Error(`${path} failed.`))),
      });
      this.#send(call, message, true);
    });
  }

  /** Returns the function that sends on a bidirectional stream. The stream starts with its first message. */
  stream(path: string, listener: Listener): (message: Buffer) => void {
    const call = newCall(path, listener);
    return (message) => this.#send(call, message, false);
  }

  close(): void {
    this.#socket.destroy();
  }

  #send(call: Call, message: Buffer, isLast: boolean): void {
    if (this.#failure !== null) throw this.#failure;
    const body = Buffer.concat([Buffer.of(0), uint32(message.length), message]);
    if (!this.#isFlushDue) process.nextTick(this.#flush);
    this.#isFlushDue = true;
    this.#waiting.push({ call, body, isLast });
  }

  readonly #flush = (): void => {
    this.#isFlushDue = false;
    const frames: Buffer[] = [];
    for (const outgoing of this.#waiting) this.#addFrames(outgoing, frames);
    this.#waiting = this.#waiting.filter(({ body }) => body.length > 0);
    if (frames.length > 0) this.#socket.write(Buffer.concat(frames));
  };

  /** Adds as much of a message as the server's limits allow. */
  #addFrames(outgoing: Outgoing, frames: Buffer[]): void {
    const { call, isLast } = outgoing;
    if (call.stream === 0) {
      if (this.#open.size >= (this.#maxStreams ?? 0)) return;
      call.stream = this.#nextStream;
      this.#nextStream += 2;
      this.#open.set(call.stream, call);
      frames.push(frame(HEADERS, END_HEADERS, call.stream, this.#headerBlock(call.path)));
    }
    // The server may refuse a call before it has all of the request.
    if (!this.#open.has(call.stream)) outgoing.body = EMPTY;

    for (;;) {
      const { body } = outgoing;
      const size = Math.min(body.length, MAX_FRAME, this.#sendWindow, this.#initialWindow + call.credit);
      if (size <= 0) return;
      const flags = isLast && size === body.length ? END_STREAM : 0;
      frames.push(frameHeader(DATA, flags, call.stream, size), body.subarray(0, size));
      this.#sendWindow -= size;
      call.credit -= size;
      outgoing.body = body.subarray(size);
    }
  }

  /** Encodes the headers of a call. After their first use each takes one byte, as with any gRPC library. */
  #headerBlock(path: string): Buffer {
    const known = this.#blocks.get(path);
    if (known !== undefined) return known;
    const fields = { ':path': path, ':authority': this.#authority, 'content-type': 'application/grpc', te: 'trailers' };
    const size = this.#table.length;
    const encoded = Object.entries(fields).flatMap(([name, value]) => {
      const index = this.#table.indexOf(`${name} ${value}`);
      if (index >= 0) return 0x80 | (FIRST_DYNAMIC + index);
      this.#table.unshift(`${name} ${value}`);
      return [0x40, name.length, ...Buffer.from(name), value.length, ...Buffer.from(value)];
    });
    const block = Buffer.of(0x83, this.#scheme, ...encoded);
    // A new entry shifts the indexes of all others.
    if (this.#table.length > size) this.#blocks.clear();
    else this.#blocks.set(path, block);
    return block;
  }

  #receive(bytes: Buffer): void {
    const unread = this.#unread.length === 0 ? bytes : Buffer.concat([this.#unread, bytes]);
    let at = 0;
    while (at + FRAME_HEADER <= unread.length) {
      const end = at + FRAME_HEADER + unread.readUIntBE(at, 3);
      if (end > unread.length) break;
      this.#onFrame(
        unread[at + 3]!,
        unread[at + 4]!,
        unread.readUInt32BE(at + 5),
        unread.subarray(at + FRAME_HEADER, end),
      );
      at = end;
    }
    this.#unread = unread.subarray(at);
    if (this.#waiting.length > 0) this.#flush();
  }

  #onFrame(type: number, flags: number, stream: number, payload: Buffer): void {
    if (stream === 0) return this.#onConnectionFrame(type, flags, payload);
    const call = this.#open.get(stream);
    if (type === DATA) this.#unacknowledged = this.#acknowledge(0, this.#unacknowledged + payload.length);
    if (call === undefined) return;
    if (type === WINDOW_UPDATE) call.credit += payload.readUInt32BE();
    if (type === DATA) {
      call.unacknowledged = this.#acknowledge(stream, call.unacknowledged + payload.length);
      deliver(call, payload);
    }
    if (type !== RST_STREAM && (flags & END_STREAM) === 0) return;
    this.#open.delete(stream);
    call.onEnd(type === RST_STREAM || call.buffered > 0 ? new Error(`${call.path} failed.`) : null);
  }

  #onConnectionFrame(type: number, flags: number, payload: Buffer): void {
    if (type === WINDOW_UPDATE) this.#sendWindow += payload.readUInt32BE();
    if (type === GOAWAY) this.#socket.destroy(new Error(`The server sent GOAWAY ${payload.readUInt32BE(4)}.`));
    if ((type !== SETTINGS && type !== PING) || (flags & ACK) !== 0) return;
    if (type === SETTINGS) this.#onSettings(payload);
    this.#socket.write(frame(type, ACK, 0, type === PING ? payload : EMPTY));
  }

  #onSettings(payload: Buffer): void {
    this.#maxStreams ??= Infinity;
    for (let at = 0; at < payload.length; at += 6) {
      const setting = payload.readUInt16BE(at);
      if (setting === MAX_CONCURRENT_STREAMS) this.#maxStreams = payload.readUInt32BE(at + 2);
      if (setting === INITIAL_WINDOW_SIZE) this.#initialWindow = payload.readUInt32BE(at + 2);
    }
  }

  /** Reopens a window once half of it is used, and returns the bytes that are still unacknowledged. */
  #acknowledge(stream: number, bytes: number): number {
    if (bytes < WINDOW / 2) return bytes;
    this.#socket.write(frame(WINDOW_UPDATE, 0, stream, uint32(bytes)));
    return 0;
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    const calls = new Set([...this.#open.values(), ...this.#waiting.splice(0).map(({ call }) => call)]);
    this.#open.clear();
    for (const { onEnd } of calls) onEnd(this.#failure);
  }
}

function newCall(path: string, { onMessage, onEnd }: Listener): Call {
  return {
    path,
    onMessage,
    onEnd,
    stream: 0,
    credit: 0,
    unacknowledged: 0,
    chunks: [],
    buffered: 0,
    needed: MESSAGE_HEADER,
  };
}

/** Passes on the messages that a DATA frame completes. The frames of a large message are joined only once. */
function deliver(call: Call, payload: Buffer): void {
  call.chunks.push(payload);
  call.buffered += payload.length;
  if (call.buffered < call.needed) return;
  let rest = call.chunks.length === 1 ? payload : Buffer.concat(call.chunks);
  for (;;) {
    call.needed = MESSAGE_HEADER + (rest.length < MESSAGE_HEADER ? 0 : rest.readUInt32BE(1));
    if (rest.length < call.needed) break;
    call.onMessage(rest.subarray(MESSAGE_HEADER, call.needed));
    rest = rest.subarray(call.needed);
  }
  call.chunks = rest.length === 0 ? [] : [rest];
  call.buffered = rest.length;
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

function frame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  return Buffer.concat([frameHeader(type, flags, stream, payload.length), payload]);
}

function frameHeader(type: number, flags: number, stream: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(FRAME_HEADER);
  bytes.writeUIntBE(length, 0, 3);
  bytes[3] = type;
  bytes[4] = flags;
  bytes.writeUInt32BE(stream, 5);
  return bytes;
}

/**
 * @file A minimal gRPC client for unary calls. It writes HTTP/2 frames itself, because `node:http2` spends more CPU on
 * a call than some servers do, and the benchmark's client shares its cores with the servers.
 */
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';

const [DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE] = [0, 1, 3, 4, 6, 7, 8];
const [END_STREAM, ACK, END_HEADERS] = [1, 1, 4];
const MAX_CONCURRENT_STREAMS = 3;
const FRAME_HEADER = 9;
/** A gRPC message starts with a compression flag and its length. */
const MESSAGE_HEADER = 5;
const MAX_FRAME = 16_384;
const DEFAULT_WINDOW = 65_535;
const WINDOW = 2 ** 30;
/** The index of the newest entry in HPACK's dynamic table. */
const FIRST_DYNAMIC = 62;

interface Call {
  readonly path: string;
  /** The message with its gRPC prefix. It is sent only when all of it fits the server's window. */
  readonly body: Buffer;
  readonly resolve: (message: Buffer) => void;
  readonly reject: (error: Error) => void;
  /** The bytes of the reply so far. */
  reply: Buffer;
}

const EMPTY: Buffer = Buffer.alloc(0);

/**
 * One connection. The calls of one turn of the event loop are sent in one write. It does not decode the server's
 * headers: a unary call that fails has no reply message, so a call succeeds if its stream ends with a complete one. It
 * expects the default sizes of the header table and of a stream's window, or larger ones, and no padding.
 */
export class GrpcConnection {
  readonly #socket: Socket;
  readonly #scheme: number;
  readonly #authority: string;
  readonly #open = new Map<number, Call>();
  readonly #waiting: Call[] = [];
  /** The names and values in the server's dynamic table, newest first. */
  readonly #table: string[] = [];
  readonly #blocks = new Map<string, Buffer>();
  #unread = EMPTY;
  #nextStream = 1;
  #sendWindow = DEFAULT_WINDOW;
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
    const initialWindow = Buffer.concat([Buffer.of(0, 4), uint32(WINDOW)]);
    const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    this.#socket.write(
      Buffer.concat([preface, frame(SETTINGS, 0, 0, initialWindow), frame(WINDOW_UPDATE, 0, 0, uint32(WINDOW))]),
    );
  }

  call(path: string, message: Buffer): Promise<Buffer> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    const body = Buffer.concat([Buffer.of(0), uint32(message.length), message]);
    if (body.length > DEFAULT_WINDOW) return Promise.reject(new RangeError(`A request to ${path} is too large.`));
    if (this.#waiting.length === 0) process.nextTick(this.#flush);
    return new Promise((resolve, reject) => this.#waiting.push({ path, body, resolve, reject, reply: EMPTY }));
  }

  close(): void {
    this.#socket.destroy();
  }

  readonly #flush = (): void => {
    const frames: Buffer[] = [];
    let sent = 0;
    for (const call of this.#waiting) {
      const { path, body } = call;
      if (body.length > this.#sendWindow || this.#open.size >= (this.#maxStreams ?? 0)) break;
      const stream = this.#nextStream;
      this.#nextStream += 2;
      this.#sendWindow -= body.length;
      this.#open.set(stream, call);
      frames.push(frame(HEADERS, END_HEADERS, stream, this.#headerBlock(path)));
      for (let at = 0; at < body.length; at += MAX_FRAME)
        frames.push(
          frame(DATA, at + MAX_FRAME < body.length ? 0 : END_STREAM, stream, body.subarray(at, at + MAX_FRAME)),
        );
      sent++;
    }
    this.#waiting.splice(0, sent);
    if (sent > 0) this.#socket.write(Buffer.concat(frames));
  };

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
    if (type === DATA) this.#acknowledge(payload.length);
    if (call === undefined || type === WINDOW_UPDATE) return;
    if (type === DATA) call.reply = call.reply.length === 0 ? payload : Buffer.concat([call.reply, payload]);
    if (type !== RST_STREAM && (flags & END_STREAM) === 0) return;
    this.#open.delete(stream);
    const { reply } = call;
    const isComplete = reply.length >= MESSAGE_HEADER && reply.length === MESSAGE_HEADER + reply.readUInt32BE(1);
    if (isComplete && type !== RST_STREAM) call.resolve(reply.subarray(MESSAGE_HEADER));
    else call.reject(new Error(`${call.path} failed.`));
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
    for (let at = 0; at < payload.length; at += 6)
      if (payload.readUInt16BE(at) === MAX_CONCURRENT_STREAMS) this.#maxStreams = payload.readUInt32BE(at + 2);
  }

  #acknowledge(bytes: number): void {
    this.#unacknowledged += bytes;
    if (this.#unacknowledged < WINDOW / 2) return;
    this.#socket.write(frame(WINDOW_UPDATE, 0, 0, uint32(this.#unacknowledged)));
    this.#unacknowledged = 0;
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const { reject } of [...this.#open.values(), ...this.#waiting.splice(0)]) reject(this.#failure);
    this.#open.clear();
  }
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

function frame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(FRAME_HEADER + payload.length);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes[3] = type;
  bytes[4] = flags;
  bytes.writeUInt32BE(stream, 5);
  payload.copy(bytes, FRAME_HEADER);
  return bytes;
}

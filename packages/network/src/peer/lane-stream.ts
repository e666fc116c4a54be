import { FrameWriter, plainView, type FrameStream } from '../grpc/frame-writer.ts';
import { encodeFrame, readFrame, type FrameReader } from './frame.ts';
import { Inbox } from './inbox.ts';
import { Outbox } from './outbox.ts';
import type { TransportTime } from '../primitives/time.ts';

export interface LaneListener {
  /** A whole message; a view into the frame that brought it, or bytes of its own. */
  message(channel: number, bytes: Uint8Array): void;
  /** The peer said that it is alive. */
  heartbeat(): void;
  /** The peer broke the protocol, in words; the lane reads no more and is to be closed. */
  fault(what: string): void;
}

/** One lane over one gRPC stream, either side of it. All that cannot leave yet is in a bounded box. */
export class LaneStream implements FrameReader {
  readonly #writer: FrameWriter;
  readonly #time: TransportTime;
  readonly #listener: LaneListener;
  readonly #outbox: Outbox;
  readonly #inbox: Inbox;
  #ping: number | null = null;
  #pong: number | null = null;
  /** The frame that is being read holds one. */
  #heartbeat = false;
  /** Of the last heartbeat, microseconds. */
  roundTrip: number | null = null;
  /** Heartbeats of ours since the last frame came. Not time: while this process itself stood still, nobody was silent. */
  unheard = 0;

  constructor(
    stream: FrameStream,
    time: TransportTime,
    limits: { readonly queueBytes: number; readonly messageBytes: number },
    listener: LaneListener,
  ) {
    this.#writer = new FrameWriter(stream, () => this.#frame());
    this.#time = time;
    this.#listener = listener;
    this.#outbox = new Outbox(limits.queueBytes);
    this.#inbox = new Inbox(limits.messageBytes, (channel, bytes) => listener.message(channel, bytes));
    stream.on('data', (frame: Buffer) => this.#read(frame));
  }

  /** Waiting, bytes. */
  get queued(): number {
    return this.#outbox.size;
  }

  /** Waiting, messages: lost if the stream ends now. */
  get unsent(): number {
    return this.#outbox.length;
  }

  send(channel: number, bytes: Uint8Array): boolean {
    if (!this.#outbox.add(channel, bytes)) return false;
    this.#writer.wake();
    return true;
  }

  /** Closes our direction when all that is queued has left. */
  end(): void {
    this.#writer.end();
  }

  beat(): void {
    this.unheard++;
    this.#ping = this.#time.monotonic() >>> 0;
    this.#writer.wake();
  }

  part(channel: number, remaining: number, payload: Uint8Array): void {
    this.#inbox.part(channel, remaining, payload);
  }

  /** However many a peer sends, a frame counts as one heartbeat, and the last one in a turn is answered. */
  ping(stamp: number): void {
    this.#pong = stamp;
    this.#heartbeat = true;
  }

  pong(stamp: number): void {
    this.roundTrip = ((this.#time.monotonic() >>> 0) - stamp) >>> 0;
  }

  #read(frame: Buffer): void {
    if (this.#inbox.fault !== null) return;
    this.unheard = 0;
    if (!readFrame(plainView(frame), this)) this.#inbox.fault ??= 'bytes that are no frame';
    if (this.#inbox.fault !== null) return this.#listener.fault(this.#inbox.fault);
    if (!this.#heartbeat) return;
    this.#heartbeat = false;
    this.#writer.wake();
    this.#listener.heartbeat();
  }

  #frame(): Buffer | null {
    const beat = { ping: this.#ping, pong: this.#pong };
    const parts = this.#outbox.take();
    this.#ping = this.#pong = null;
    return parts.length === 0 && beat.ping === null && beat.pong === null ? null : encodeFrame(parts, beat);
  }
}

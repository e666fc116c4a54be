import { FrameWriter, plainView, type FrameStream } from '../grpc/frame-writer.ts';
import { encodeFrame, readFrame, type FrameReader } from './frame.ts';
import { Inbox } from './inbox.ts';
import { Outbox } from './outbox.ts';
import type { TransportTime } from '../primitives/time.ts';

export interface LaneListener {
  /** Receives a complete message, which may be a view into its frame. */
  message(channel: number, bytes: Uint8Array): void;
  /** Called when a heartbeat arrives from the peer. */
  heartbeat(): void;
  /** Called with a description of a protocol violation. The lane stops reading and must be closed. */
  fault(what: string): void;
}

/** One lane over one gRPC stream, on the client or the server side. Outgoing messages wait in a bounded queue. */
export class LaneStream implements FrameReader {
  readonly #writer: FrameWriter;
  readonly #time: TransportTime;
  readonly #listener: LaneListener;
  readonly #outbox: Outbox;
  readonly #inbox: Inbox;
  #ping: number | null = null;
  #pong: number | null = null;
  /** Whether the frame being read contains a ping. */
  #heartbeat = false;
  /** Round-trip time of the last heartbeat, in microseconds. */
  roundTrip: number | null = null;
  /**
   * Heartbeats sent since the last incoming frame. A count rather than a duration, so that a pause of this process is
   * not blamed on the peer.
   */
  silentBeats = 0;

  constructor(
    stream: FrameStream,
    time: TransportTime,
    limits: { readonly queueBytes: number; readonly messageBytes: number },
    listener: LaneListener,
  ) {
    this.#writer = new FrameWriter(stream, () => this.#takeFrame());
    this.#time = time;
    this.#listener = listener;
    this.#outbox = new Outbox(limits.queueBytes);
    this.#inbox = new Inbox(limits.messageBytes, (channel, bytes) => listener.message(channel, bytes));
    stream.on('data', (frame: Buffer) => this.#read(frame));
  }

  /** Queued bytes. */
  get queued(): number {
    return this.#outbox.size;
  }

  /** Number of queued messages, which are lost if the stream ends now. */
  get unsent(): number {
    return this.#outbox.length;
  }

  send(channel: number, bytes: Uint8Array): boolean {
    if (!this.#outbox.add(channel, bytes)) return false;
    this.#writer.wake();
    return true;
  }

  /** Half-closes the stream once the queue is drained. */
  end(): void {
    this.#writer.end();
  }

  beat(): void {
    this.silentBeats++;
    this.#ping = this.#time.monotonic() >>> 0;
    this.#writer.wake();
  }

  part(channel: number, remaining: number, payload: Uint8Array): void {
    this.#inbox.part(channel, remaining, payload);
  }

  /** A frame counts as one heartbeat however many pings it holds, and only the latest ping is answered. */
  ping(stamp: number): void {
    this.#pong = stamp;
    this.#heartbeat = true;
  }

  pong(stamp: number): void {
    this.roundTrip = ((this.#time.monotonic() >>> 0) - stamp) >>> 0;
  }

  #read(frame: Buffer): void {
    if (this.#inbox.fault !== null) return;
    this.silentBeats = 0;
    if (!readFrame(plainView(frame), this)) this.#inbox.fault ??= 'a malformed frame';
    if (this.#inbox.fault !== null) return this.#listener.fault(this.#inbox.fault);
    if (!this.#heartbeat) return;
    this.#heartbeat = false;
    this.#writer.wake();
    this.#listener.heartbeat();
  }

  #takeFrame(): Buffer | null {
    const beat = { ping: this.#ping, pong: this.#pong };
    const parts = this.#outbox.take();
    this.#ping = this.#pong = null;
    return parts.length === 0 && beat.ping === null && beat.pong === null ? null : encodeFrame(parts, beat);
  }
}

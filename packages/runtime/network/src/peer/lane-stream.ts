import type { LaneChunks } from '../chunks/chunk-exchange.ts';
import { decodeHeld, encodeOffer, type Offer } from '../chunks/offer.ts';
import { FrameWriter, plainView, type FrameStream } from '../grpc/frame-writer.ts';
import { Backlog } from './backlog.ts';
import { DuplicateFilter, type DuplicateLimits } from './duplicate-filter.ts';
import { encodeFrame, readFrame, type FrameReader, type Part, type Signals } from './frame.ts';
import { Inbox } from './inbox.ts';
import { Outbox } from './outbox.ts';
import { SendWindow } from './send-window.ts';
import type { LaneProgress } from './stall-detector.ts';
import { WriteTimer } from './write-timer.ts';
import type { TransportTime } from '../primitives/time.ts';

/** Receives what arrives on a lane. */
export interface LaneListener {
  /** Receives a complete message, which may be a view into its frame. */
  message(channel: number, bytes: Uint8Array): void;
  /** Called when a heartbeat arrives from the peer. */
  heartbeat(): void;
  /** Called with a description of a protocol violation. The lane stops reading and must be closed. */
  fault(what: string): void;
  /** Receives the peer's `FLAGS`. */
  flags(flags: number): void;
  /** Called when a backlog begins or ends. */
  backlogChanged(): void;
  /** Called with the size of each fragment of a message that is still incomplete. */
  fragment(bytes: number): void;
}

/** Fewer bytes than this fit into a packet on any path, so their mark can wait for a heartbeat. */
const SMALL_PACKET = 400;
/**
 * An offer costs a round trip, so it is made only if the rest of the message has this size and takes this many round
 * trips.
 */
const WORTH_AN_OFFER = { bytes: 32 * 1024, roundTrips: 8 };

/** One in this many heartbeats of a healthy lane is answered, which measures the round trip and shows a stall. */
const BEATS_PER_ANSWER = 5;

const PROBE_INTERVAL_MICROS = 5_000_000;

const noSignals = (): Required<Signals> => ({
  ping: null,
  pong: null,
  mark: null,
  ack: null,
  flags: null,
  probe: false,
  offer: null,
  held: null,
});

/** One lane over one gRPC stream, on the client or the server side. Outgoing messages wait in a bounded queue. */
export class LaneStream implements FrameReader {
  readonly #writer: FrameWriter;
  readonly #time: TransportTime;
  readonly #listener: LaneListener;
  readonly #outbox: Outbox;
  readonly #inbox: Inbox;
  readonly #chunks: LaneChunks;
  readonly #window = new SendWindow();
  readonly #writeTimer = new WriteTimer();
  readonly #duplicates: DuplicateFilter;
  readonly backlog = new Backlog();
  /** What the next frame carries besides messages. */
  #signals = noSignals();
  #needsMark = false;
  /** The offer whose answer the lane is waiting for. */
  #offer: Offer | null = null;
  /** Whether the peer acknowledges marks, which its first heartbeat shows. If not, only TCP paces the lane. */
  #peerAcknowledges: boolean | null = null;
  #probedAt = Number.NEGATIVE_INFINITY;
  #onProbePassed: (() => void) | null = null;
  #isEnding = false;
  /** The payload bytes of all messages that were queued. */
  #offset = 0;
  #framesReceived = 0;
  #receivedFlags: number | null = null;
  #beats = 0;
  /** The latest ping in the frame being read; null if it has none. */
  #ping: number | null = null;
  /** Round-trip time of the last answered heartbeat, in microseconds. */
  roundTrip: number | null = null;
  /** When the last answered heartbeat was sent, in microseconds. The peer has run since then. */
  answeredAt = Number.NEGATIVE_INFINITY;
  /**
   * Heartbeats sent since the last incoming frame. A count rather than a duration, so that a pause of this process is
   * not blamed on the peer.
   */
  silentBeats = 0;

  constructor(
    stream: FrameStream,
    time: TransportTime,
    limits: DuplicateLimits & { readonly queueBytes: number; readonly messageBytes: number },
    listener: LaneListener,
    chunks: LaneChunks,
  ) {
    this.#writer = new FrameWriter(stream, () => this.#takeFrame());
    this.#time = time;
    this.#listener = listener;
    this.#outbox = new Outbox(limits.queueBytes);
    this.#duplicates = new DuplicateFilter(limits);
    this.#chunks = chunks;
    this.#inbox = new Inbox(limits.messageBytes, (channel, bytes) => {
      chunks.received(bytes);
      listener.message(channel, bytes);
    });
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

  get progress(): LaneProgress {
    const waitingSince = this.#peerAcknowledges === true ? this.#window.waitingSince : null;
    return { waitingSince, deliveredUpTo: this.#window.deliveredUpTo, framesReceived: this.#framesReceived };
  }

  send(channel: number, message: Uint8Array): boolean {
    if (this.#duplicates.has(channel, message, this.#now)) return true;
    const bytes = this.#outbox.retain(message);
    if (!this.#outbox.add(channel, bytes)) return false;
    this.#chunks.sent(bytes);
    this.#offset += bytes.length;
    const mustWait = this.#isPaced && this.#offset - this.#window.acknowledged > this.#window.size;
    if (mustWait) this.#duplicates.add(channel, bytes, this.#offset, this.#now());
    this.#writer.wake();
    return true;
  }

  /** Half-closes the stream once the queue is drained. */
  end(): void {
    this.#isEnding = true;
    this.#offer = null;
    this.#writer.end();
  }

  /**
   * Must be called once per heartbeat interval. Every frame costs both sides a wake-up, so a heartbeat asks for an
   * answer only now and then, or when the peer is silent.
   *
   * @param isWatched Whether the peer's failure detector needs every heartbeat. Otherwise only those that ask are sent.
   */
  beat(isWatched: boolean): void {
    const isDue = this.#beats++ % BEATS_PER_ANSWER === 0 || (!isWatched && this.#window.unmarked > 0);
    const asks = isDue || this.silentBeats > 0 || this.#peerAcknowledges !== true;
    if (!asks && !isWatched) return;
    this.silentBeats++;
    this.#signals.ping = this.#now() >>> 0;
    this.#needsMark ||= asks;
    this.#writer.wake();
  }

  /** Makes the next heartbeat ask for an answer. */
  askWithNextBeat(): void {
    this.#beats = 0;
  }

  sendMark(): void {
    this.#needsMark = true;
    this.#writer.wake();
  }

  /** Asks the peer to acknowledge what was sent since the last mark, if that may have filled a large packet. */
  markSent(): void {
    if (this.#isPaced && this.#window.unmarked >= SMALL_PACKET) this.sendMark();
  }

  sendFlags(flags: number): void {
    this.#signals.flags = flags;
    this.#writer.wake();
  }

  /** Pads the first heartbeat, and calls back when large packets have passed in both directions. */
  sendProbe(onPassed: () => void): void {
    this.#onProbePassed = onPassed;
    this.probe();
    this.beat(true);
  }

  part(channel: number, remaining: number, payload: Uint8Array): void {
    if (remaining > 0) this.#listener.fragment(payload.length);
    this.#inbox.part(channel, remaining, payload);
  }

  /** A frame counts as one heartbeat however many pings it holds, and only the latest ping is answered. */
  ping(stamp: number): void {
    this.#ping = stamp;
  }

  pong(stamp: number): void {
    this.roundTrip = ((this.#now() >>> 0) - stamp) >>> 0;
    this.answeredAt = this.#now() - this.roundTrip;
    const onPassed = this.#onProbePassed;
    this.#onProbePassed = null;
    onPassed?.();
  }

  mark(number: number): void {
    this.#peerAcknowledges ??= true;
    this.#signals.ack = number;
    this.#writer.wake();
  }

  ack(number: number): void {
    const now = this.#now();
    const hadBacklog = this.backlog.exists;
    this.#window.acknowledge(number, now, this.#writeTimer.elapsed);
    this.#duplicates.acknowledge(this.#window.acknowledged, now);
    this.backlog.advance(this.#window, now);
    if (hadBacklog && !this.backlog.exists) this.#listener.backlogChanged();
    this.#writer.wake();
  }

  flags(flags: number): void {
    this.#receivedFlags = flags;
  }

  /** Sends a large frame, which the peer answers with a large frame. The minimum interval stops an endless exchange. */
  probe(): void {
    if (this.#now() - this.#probedAt < PROBE_INTERVAL_MICROS) return;
    this.#probedAt = this.#now();
    this.#signals.probe = true;
    this.sendMark();
  }

  offer(bytes: Uint8Array): void {
    const offer = this.#inbox.readOffer(bytes, (held) => {
      this.#signals.held = held;
      this.#writer.wake();
    });
    if (offer !== null) this.#chunks.takeOffer(offer);
  }

  held(bits: Uint8Array): void {
    if (this.#offer === null) return;
    const held = decodeHeld(bits, this.#offer.chunks);
    this.#offer = null;
    this.#outbox.omit(held);
    this.#window.skip(held.reduce((bytes, { start, end }) => bytes + end - start, 0));
    this.backlog.resume(this.#window, this.#now());
    this.#writer.wake();
  }

  readonly #now = (): number => this.#time.monotonic();

  get #isPaced(): boolean {
    return this.#peerAcknowledges !== false && !this.#isEnding;
  }

  #read(frame: Buffer): void {
    if (this.#inbox.fault !== null) return;
    this.silentBeats = 0;
    this.#framesReceived++;
    if (!readFrame(plainView(frame), this)) this.#inbox.fault ??= 'a malformed frame';
    if (this.#inbox.fault !== null) return this.#listener.fault(this.#inbox.fault);
    if (this.#ping !== null) this.#onHeartbeat();
    if (this.#receivedFlags !== null) this.#listener.flags(this.#receivedFlags);
    this.#receivedFlags = null;
  }

  /** A heartbeat asks for an answer with a mark. A peer that knows no marks expects one every time. */
  #onHeartbeat(): void {
    this.#peerAcknowledges ??= false;
    if (!this.#peerAcknowledges) this.#duplicates.acknowledge(this.#offset, this.#now());
    if (!this.#peerAcknowledges || this.#signals.ack !== null) {
      this.#signals.pong = this.#ping;
      this.#writer.wake();
    }
    this.#ping = null;
    this.#listener.heartbeat();
  }

  #takeFrame(): Buffer | null {
    this.#writeTimer.stop();
    const parts = this.#isPaced ? this.#takePacedParts() : this.#outbox.take();
    const signals = this.#signals;
    if (this.#needsMark && this.#peerAcknowledges !== false) signals.mark = this.#window.mark(this.#now());
    this.#needsMark = false;
    const hasSignal = (signals.ping ?? signals.pong ?? signals.mark ?? signals.ack ?? signals.flags) !== null;
    if (parts.length === 0 && !hasSignal && (signals.offer ?? signals.held) === null) return null;
    this.#signals = noSignals();
    if (this.#outbox.length > 0) this.#writeTimer.start();
    return encodeFrame(parts, signals);
  }

  #takePacedParts(): Part[] {
    const window = this.#window;
    if (this.#outbox.length === 0 || this.#offer !== null || this.#sendOffer()) return [];
    if (window.isFull) {
      const hadBacklog = this.backlog.exists;
      this.backlog.extend(this.#offset, window, this.#now());
      if (!hadBacklog && this.backlog.exists) this.#listener.backlogChanged();
      if (window.unmarked > 0) this.#needsMark = true;
      return [];
    }

    const parts = this.#outbox.take(window.frameBytes);
    for (const { payload } of parts) window.sent += payload.length;
    const endsBacklog = this.backlog.exists && this.#outbox.length === 0;
    if (endsBacklog || window.isMarkDue) this.#needsMark = true;
    return parts;
  }

  /** Offers the rest of the unfinished message if the link is slow, and returns whether it did. */
  #sendOffer(): boolean {
    const message = this.#outbox.unfinished;
    if (message === null || this.#peerAcknowledges !== true) return false;
    const { bytes, sent } = message;
    const rate = this.backlog.recentRate(this.#now());
    if (rate === null) return false;
    const bytesPerRoundTrip = (rate * this.#window.minRoundTrip) / 1_000_000;
    if (bytes.length - sent < Math.max(WORTH_AN_OFFER.bytes, WORTH_AN_OFFER.roundTrips * bytesPerRoundTrip))
      return false;

    this.#offer = this.#chunks.makeOffer(bytes, sent, rate);
    if (this.#offer === null) return false;
    this.#signals.offer = encodeOffer(this.#offer);
    this.#needsMark = true;
    return true;
  }
}

import { FRAME_PAYLOAD } from '../grpc/frame-writer.ts';

/** Fills two Ethernet packets, with the headers of gRPC, HTTP/2 and TLS. */
const MIN_FRAME = 2800;
const MIN_WINDOW = 2 * MIN_FRAME;
/** The window of a lane that has not been limited by it lately. */
const INITIAL_WINDOW = 16 * 1024;
const FRAMES_PER_WINDOW = 8;
/** From this window on, frames have their full size. */
const FULL_FRAME_WINDOW = FRAMES_PER_WINDOW * FRAME_PAYLOAD;
/** Added to the shortest round trip. A saturated lane keeps about twice this much queued in the network. */
const SLACK_MICROS = 20_000;
/** Up to this window the slack is halved, because several lanes may share the short queue of a slow link. */
const SMALL_WINDOW = 64 * 1024;
/** A peak of the delivery rate is remembered for one to two times this many sampling intervals. */
const PEAK_INTERVALS = 8;
/**
 * The window stops growing at this much delay beyond the shortest round trip. Acknowledgements that share a long queue
 * with the data arrive all at once too, and would double it without end.
 */
const MAX_DELAY_MICROS = 500_000;

interface Mark {
  readonly number: number;
  /** The payload bytes that were sent up to this mark. */
  offset: number;
  readonly sentAt: number;
}

/**
 * Limits the unacknowledged bytes of a lane. TCP alone fills the queue of a slow link, which delays or drops the
 * heartbeats that share it.
 *
 * As in BBR, the window is twice the most that was recently acknowledged within about one round trip. A slow link
 * spreads the acknowledgements out, so the window stays small. A busy peer acknowledges late but all at once, so the
 * window doubles. A busy sender spreads them out too, so the time that it takes to write is not counted.
 * Times are in microseconds.
 */
export class SendWindow {
  readonly #marks: Mark[] = [];
  #nextMark = 0;
  #marked = 0;
  #minRoundTrip = Number.POSITIVE_INFINITY;
  #sample = { since: Number.NEGATIVE_INFINITY, bytes: 0, isDelayed: false };
  #peak = { current: 0, previous: 0, samples: 0 };
  #size = INITIAL_WINDOW;
  #writeTime = 0;
  sent = 0;
  acknowledged = 0;
  /** When the last acknowledged mark was sent. */
  deliveredUpTo = Number.NEGATIVE_INFINITY;

  get size(): number {
    return this.#size;
  }

  get minRoundTrip(): number {
    return this.#minRoundTrip;
  }

  get isFull(): boolean {
    return this.sent - this.acknowledged >= this.#size;
  }

  /** The payload of the next frame. Frames shrink with the window, so that a slow lane shows progress often. */
  get frameBytes(): number {
    return Math.min(FRAME_PAYLOAD, Math.max(MIN_FRAME, Math.floor(this.#size / FRAMES_PER_WINDOW)));
  }

  /** The bytes that were sent after the last mark. */
  get unmarked(): number {
    return this.sent - this.#marked;
  }

  /**
   * Whether to send a mark, which the peer acknowledges. Each costs a frame in reply, so every window has the same
   * number.
   */
  get isMarkDue(): boolean {
    return this.unmarked >= Math.max(MIN_FRAME, Math.floor(this.#size / FRAMES_PER_WINDOW));
  }

  /** When the oldest unacknowledged mark was sent; null if there is none. */
  get waitingSince(): number | null {
    return this.#marks[0]?.sentAt ?? null;
  }

  /** Records a mark after all that was sent, and returns its number. */
  mark(now: number): number {
    const number = this.#nextMark;
    this.#nextMark = (number + 1) >>> 0;
    this.#marked = this.sent;
    this.#marks.push({ number, offset: this.sent, sentAt: now });
    return number;
  }

  /** Counts bytes that need not be sent as acknowledged, without taking them for a sign of a fast link. */
  skip(bytes: number): void {
    this.sent += bytes;
    this.acknowledged += bytes;
    this.#marked += bytes;
    for (const mark of this.#marks) mark.offset += bytes;
  }

  /**
   * Handles the acknowledgement of a mark and all before it. An unknown number is ignored.
   *
   * @param writeTime The reading of the lane's `WriteTimer`.
   */
  acknowledge(number: number, now: number, writeTime = 0): void {
    const index = (number - (this.#marks[0]?.number ?? 0)) >>> 0;
    const mark = this.#marks[index];
    if (mark === undefined) return;

    const floor = this.isFull ? MIN_WINDOW : INITIAL_WINDOW;
    const [oldest = mark] = this.#marks.splice(0, index + 1);
    this.#minRoundTrip = Math.min(this.#minRoundTrip, now - mark.sentAt);
    const isDelayed = now - oldest.sentAt > this.#minRoundTrip + MAX_DELAY_MICROS;
    if (!isDelayed && this.#sample.bytes < FULL_FRAME_WINDOW) this.#sample.since += writeTime - this.#writeTime;
    this.#writeTime = writeTime;
    this.#record(mark.offset - this.acknowledged, now, isDelayed);
    this.acknowledged = mark.offset;
    this.deliveredUpTo = mark.sentAt;
    this.#size = Math.max(floor, 2 * this.#peak.current, 2 * this.#peak.previous);
  }

  #record(bytes: number, now: number, isDelayed: boolean): void {
    const slack = this.#size <= SMALL_WINDOW ? SLACK_MICROS / 2 : SLACK_MICROS;
    if (now - this.#sample.since > this.#minRoundTrip + slack) {
      this.#sample = { since: now, bytes: 0, isDelayed: false };
      this.#peak.samples++;
    }
    if (this.#peak.samples === PEAK_INTERVALS) this.#peak = { current: 0, previous: this.#peak.current, samples: 0 };
    this.#sample.bytes += bytes;
    // A mark that joined the queue late has a short round trip, but its sample also holds the bytes that have waited.
    this.#sample.isDelayed ||= isDelayed;
    const maxPeak = this.#sample.isDelayed ? this.#size / 2 : Number.POSITIVE_INFINITY;
    this.#peak.current = Math.max(this.#peak.current, Math.min(maxPeak, this.#sample.bytes));
  }
}

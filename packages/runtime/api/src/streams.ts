import { PassThrough } from 'node:stream';
import { codes, ERRORS, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';
import { PATIENCE, ReadinessWatchdog, type Lagged, type Unreadiness } from '@hypersync/host';
import { PIECE_BYTES, piecesOf } from './memory/pieces.ts';
import { RawResponse } from './raw-response.ts';

/**
 * A server-sent event: an ID to resume after, a name and data. Without a name it only updates the client's last event
 * ID.
 */
export interface StreamedEvent {
  readonly id?: number | string;
  readonly event?: string;
  readonly data?: unknown;
  /** The data as JSON, in place of `data`. */
  readonly json?: string;
}

type Source<T> = AsyncIterableIterator<T | Lagged>;
/** Converts an item to an event, to several that are written together, or to null if it does not belong here. */
type ToEvent<T> = (item: T) => StreamedEvent | readonly StreamedEvent[] | null;

/** Interval of keepalive comments, which keep connections open and show clients that the stream is alive. */
const KEEPALIVE_MS = 5000;

/** How long a client waits before it reconnects to a node that was unavailable. */
const RECONNECT_MS = 1000;

/** What each side of a stream holds for a client that does not read. */
const BUFFER_BYTES = 16 * 1024;

const MEDIA_TYPE = 'text/event-stream; charset=utf-8';

/**
 * Turns "service unavailable" or a timeout into a stream that ends at once, and rethrows any other error. An
 * EventSource reconnects when a stream ends, but gives up for good on any status other than 200.
 */
export function askToReconnect(error: unknown): RawResponse {
  if (!isHyperSyncError(error) || ![503, 504].includes(ERRORS[error.code].http)) throw error;
  return new RawResponse(MEDIA_TYPE, `: ${error.code} ${ERRORS[error.code].title}\nretry: ${RECONNECT_MS}\n\n`);
}

/** Server-sent event streams (HTML standard, section 9.2) for a bounded number of clients. */
export class Streams {
  readonly #open = new Set<Source<unknown>>();
  readonly #watchdog: ReadinessWatchdog;

  constructor(unreadiness: () => Unreadiness | null = () => null) {
    this.#watchdog = new ReadinessWatchdog(unreadiness, PATIENCE.stream);
  }

  /** Settles like `result`, or rejects with HS-2059 if the node is not ready for as long as a stream may wait. */
  whileReady<T>(result: Promise<T>): Promise<T> {
    return this.#watchdog.guard(result);
  }

  /** Opens a stream of the cluster's data. It ends if the node is not ready, so that the client resumes elsewhere. */
  answerWhileReady<T>(open: () => Source<T>, toEvent: ToEvent<T>): RawResponse {
    const { source, out } = this.#start(open, toEvent, []);
    const closed = new Promise((resolve) => out.once('close', resolve));
    this.whileReady(closed).catch(() => void source.return?.());
    return new RawResponse(MEDIA_TYPE, out);
  }

  /**
   * Opens a stream that sends `past` and then the source's items. The source is closed with the connection.
   * @throws HS-2305 if too many streams are open.
   */
  answer<T>(open: () => Source<T>, toEvent: ToEvent<T>, past: readonly T[] = []): RawResponse {
    return new RawResponse(MEDIA_TYPE, this.#start(open, toEvent, past).out);
  }

  #start<T>(open: () => Source<T>, toEvent: ToEvent<T>, past: readonly T[]): { source: Source<T>; out: PassThrough } {
    if (this.#open.size >= LIMITS.eventReaders)
      throw new HyperSyncError(
        codes.rateLimited,
        `The limit of ${LIMITS.eventReaders} open event streams has been reached.`,
      );
    const source = open();
    const out = new PassThrough({ highWaterMark: BUFFER_BYTES });
    const beat = setInterval(() => void (out.writableNeedDrain || out.write(': no news\n\n')), KEEPALIVE_MS);
    this.#open.add(source);
    out.once('close', () => {
      clearInterval(beat);
      this.#open.delete(source);
      void source.return?.();
    });
    out.write(`: hello\n\n${past.map((item) => lineOf(toEvent(item))).join('')}`);
    pump(source, toEvent, out).catch(() => out.destroy());
    return { source, out };
  }

  /** Ends all streams. */
  close(): void {
    for (const source of this.#open) void source.return?.();
  }
}

/** Writes events with backpressure. The backlog of a slow client stays in the source, which is bounded. */
async function pump<T>(source: Source<T>, toEvent: ToEvent<T>, out: PassThrough): Promise<void> {
  // A variable of this function would keep the last event in memory until the next one.
  for (let isOpen = true; isOpen;) isOpen = await writeNext(source, toEvent, out);
  out.end();
}

/** Returns false once the source or the connection has ended. */
async function writeNext<T>(source: Source<T>, toEvent: ToEvent<T>, out: PassThrough): Promise<boolean> {
  const next = await source.next();
  if (next.done === true) return false;
  const item = next.value;
  const line = lineOf(isLagged(item) ? { event: 'lagged', data: { lost: item.lost } } : toEvent(item));
  for (const piece of line.length > PIECE_BYTES ? piecesOf(Buffer.from(line)) : [line]) {
    if (out.destroyed) return false;
    if (piece !== '' && !out.write(piece)) await drained(out);
  }
  return true;
}

function drained(out: PassThrough): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      out.off('drain', done).off('close', done);
      resolve();
    };
    out.on('drain', done).on('close', done);
  });
}

function lineOf(streamed: ReturnType<ToEvent<unknown>>): string {
  if (streamed === null) return '';
  if ('length' in streamed) return streamed.map(lineOf).join('');
  const { id, event, data, json } = streamed;
  const fields = event === undefined ? '' : `event: ${event}\ndata: ${json ?? JSON.stringify(data)}\n`;
  return `${id === undefined ? '' : `id: ${id}\n`}${fields}\n`;
}

function isLagged(value: unknown): value is Lagged {
  return (value as { type?: unknown }).type === 'lagged';
}

import { PassThrough } from 'node:stream';
import { codes, ERRORS, HyperSyncError, LIMITS } from '@hypersync/base';
import { PATIENCE, ReadinessWatchdog, type Lagged, type Unreadiness } from '@hypersync/host';
import type { ClientIdentity } from '@hypersync/access';
import { PIECE_BYTES, piecesOf } from './memory/pieces.ts';
import { RawResponse } from './raw-response.ts';
import { LOCAL_CALLER } from './tokens.ts';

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
/** How long a client that is over a limit waits before it reconnects. */
const OVER_LIMIT_RECONNECT_MS = 3000;

/**
 * The most streams on a node. A client may open a stream only if it holds fewer streams than the node has left, so a
 * single client can use half of them.
 */
const MAX_STREAMS = 2 * LIMITS.eventReaders;

interface Reader {
  readonly caller: ClientIdentity;
  readonly address: string;
}

/** What each side of a stream holds for a client that does not read. */
const BUFFER_BYTES = 16 * 1024;

const MEDIA_TYPE = 'text/event-stream; charset=utf-8';

/**
 * Turns a temporary refusal into a stream that ends at once, and returns null for any other error. An EventSource
 * reconnects when a stream ends, but gives up for good on any status other than 200.
 */
export function askToReconnect({ code }: HyperSyncError): RawResponse | null {
  const { http, title } = ERRORS[code];
  if (![429, 503, 504].includes(http)) return null;
  const delayMs = http === 429 ? OVER_LIMIT_RECONNECT_MS : RECONNECT_MS;
  return new RawResponse(MEDIA_TYPE, `: ${code} ${title}\nretry: ${delayMs}\n\n`);
}

/** Server-sent event streams (HTML standard, section 9.2) for a bounded number of clients. */
export class Streams {
  /** The client of each open stream. */
  readonly #open = new Map<Source<unknown>, string>();
  readonly #watchdog: ReadinessWatchdog;

  constructor(unreadiness: () => Unreadiness | null = () => null) {
    this.#watchdog = new ReadinessWatchdog(unreadiness, PATIENCE.stream);
  }

  /** Settles like `result`, or rejects with HS-2059 if the node is not ready for as long as a stream may wait. */
  whileReady<T>(result: Promise<T>): Promise<T> {
    return this.#watchdog.guard(result);
  }

  /** Opens a stream of the cluster's data. It ends if the node is not ready, so that the client resumes elsewhere. */
  answerWhileReady<T>(reader: Reader, open: () => Source<T>, toEvent: ToEvent<T>): RawResponse {
    const { source, out } = this.#start(reader, open, toEvent, []);
    const closed = new Promise((resolve) => out.once('close', resolve));
    // `whileReady` rejects when the node stops being ready. The stream then ends, and the client tries another node.
    this.whileReady(closed).catch(() => void source.return?.());
    return new RawResponse(MEDIA_TYPE, out);
  }

  /**
   * Opens a stream that sends `past` and then the source's items. The source is closed with the connection.
   * @throws HS-2305 if too many streams are open.
   */
  answer<T>(reader: Reader, open: () => Source<T>, toEvent: ToEvent<T>, past: readonly T[] = []): RawResponse {
    return new RawResponse(MEDIA_TYPE, this.#start(reader, open, toEvent, past).out);
  }

  /** Returns the name under which a reader's streams are counted. Only their address tells anonymous callers apart. */
  #admit({ caller, address }: Reader): string {
    const client = caller === LOCAL_CALLER ? `${caller.name} at ${address}` : caller.name;
    const held = [...this.#open.values()].filter((one) => one === client).length;
    if (held < MAX_STREAMS - this.#open.size) return client;
    throw new HyperSyncError(
      codes.rateLimited,
      `The limit of open event streams has been reached: client "${client}" has ${held} of the node's ${MAX_STREAMS}.`,
      { hint: 'Close streams that you no longer need, watch one prefix instead of many keys, or use another node.' },
    );
  }

  #start<T>(
    reader: Reader,
    open: () => Source<T>,
    toEvent: ToEvent<T>,
    past: readonly T[],
  ): { source: Source<T>; out: PassThrough } {
    const client = this.#admit(reader);
    const source = open();
    const out = new PassThrough({ highWaterMark: BUFFER_BYTES });
    const beat = setInterval(() => {
      if (!out.writableNeedDrain) out.write(': no news\n\n');
    }, KEEPALIVE_MS);
    this.#open.set(source, client);
    out.once('close', () => {
      clearInterval(beat);
      this.#open.delete(source);
      void source.return?.();
    });
    out.write(`: hello\n\n${past.map((item) => lineOf(toEvent(item))).join('')}`);
    // The status line has been sent, so breaking the connection is the only way to report any error.
    pump(source, toEvent, out).catch(() => out.destroy());
    return { source, out };
  }

  /** Ends all streams. */
  close(): void {
    for (const source of this.#open.keys()) void source.return?.();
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

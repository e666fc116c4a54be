import { PassThrough } from 'node:stream';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { Lagged } from '@hypersync/host';
import { Plain } from './call.ts';

/** What a reader gets: an id that it can go on after, a name, and data. Without a name only the id counts, and nobody is told. */
export interface StreamedEvent {
  readonly id?: number | string;
  readonly event?: string;
  readonly data?: unknown;
}

type Source<T> = AsyncIterableIterator<T | Lagged>;
/** Null: not of this stream. */
type Telling<T> = (item: T) => StreamedEvent | null;

/** A comment goes out every so often: connections stay open, and readers know that nothing is wrong. */
const BEAT_MS = 5000;

/** Server-sent events (HTML, 9.2) for a bounded number of readers. */
export class Streams {
  readonly #open = new Set<Source<unknown>>();

  /** What is past goes first. The source ends with the connection. Throws HS-2305. */
  answer<T>(open: () => Source<T>, tell: Telling<T>, past: readonly T[] = []): Plain {
    if (this.#open.size >= LIMITS.eventReaders)
      throw new HyperSyncError(codes.rateLimited, `${LIMITS.eventReaders} readers follow events already.`);
    const source = open();
    const out = new PassThrough();
    const beat = setInterval(() => void (out.writableNeedDrain || out.write(': no news\n\n')), BEAT_MS);
    this.#open.add(source);
    out.once('close', () => {
      clearInterval(beat);
      this.#open.delete(source);
      void source.return?.();
    });
    out.write(`: hello\n\n${past.map((item) => lineOf(tell(item))).join('')}`);
    void pump(source, tell, out);
    return new Plain('text/event-stream; charset=utf-8', out);
  }

  /** Every reader's stream ends. */
  close(): void {
    for (const source of this.#open) void source.return?.();
  }
}

/** As fast as the reader reads; what it does not keep up with waits in the source, which is bounded. */
async function pump<T>(source: Source<T>, tell: Telling<T>, out: PassThrough): Promise<void> {
  for await (const item of source) {
    const event = isLagged(item) ? { event: 'lagged', data: { lost: item.lost } } : tell(item);
    if (out.destroyed) return;
    const line = lineOf(event);
    if (line !== '' && !out.write(line)) await room(out);
  }
  out.end();
}

function room(out: PassThrough): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      out.off('drain', done).off('close', done);
      resolve();
    };
    out.on('drain', done).on('close', done);
  });
}

function lineOf(told: StreamedEvent | null): string {
  if (told === null) return '';
  const { id, event, data } = told;
  const words = event === undefined ? '' : `event: ${event}\ndata: ${JSON.stringify(data)}\n`;
  return `${id === undefined ? '' : `id: ${id}\n`}${words}\n`;
}

function isLagged(value: unknown): value is Lagged {
  return (value as { type?: unknown }).type === 'lagged';
}

import type { StateWriter } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { idOf } from '../rumour.ts';
import { MAX_SPANS, type Span } from '../store/rumour-store.ts';

/** Number of heartbeats for which a rumour is advertised (GossipSub's gossip history). */
const WINDOWS = 3;
/** Maximum number of rumours recorded per heartbeat. Push-pull delivers the rest. */
const WINDOW_SIZE = 4_096;
/** Heartbeats within which a requested rumour must arrive. After that, the next advertiser is asked. */
const PROMISE_HEARTBEATS = 1;
/** Maximum number of outstanding requests across all peers. */
const MAX_PROMISES = 4_096;
/** Maximum number of advertisements processed per peer and heartbeat. */
const MAX_ADVERTS = 10;

interface RumourId {
  readonly origin: number;
  readonly counter: number;
}

/**
 * GossipSub's lazy push. Recent rumours are advertised to some peers outside the mesh (IHAVE), which request those they
 * are missing (IWANT). A rumour is requested from one peer at a time. A peer that advertises a rumour and then fails to
 * send it has broken a promise, which lowers its score.
 */
export class LazyPush {
  /** Rumours received in each recent heartbeat, newest first. */
  #windows: RumourId[][] = [[]];
  #promises = new Map<string, { readonly from: number; readonly until: Micros }>();
  #adverts = new Map<number, number>();
  readonly #promiseTimeout: Micros;

  constructor(heartbeat: Micros) {
    this.#promiseTimeout = PROMISE_HEARTBEATS * heartbeat;
  }

  get promises(): number {
    return this.#promises.size;
  }

  /** Records a new rumour for advertising and clears any outstanding request for it. */
  arrived({ origin, counter }: RumourId): void {
    const window = this.#windows[0]!;
    if (window.length < WINDOW_SIZE) window.push({ origin, counter });
    this.#promises.delete(idOf(origin, counter));
  }

  /** The rumours to advertise, as spans sorted by origin and counter. */
  get advertisedSpans(): readonly Span[] {
    const ids = this.#windows.flat().sort((a, b) => a.origin - b.origin || a.counter - b.counter);
    const spans: Span[] = [];
    for (const { origin, counter } of ids) {
      const last = spans.at(-1);
      if (last?.origin === origin && last.to === counter - 1) spans[spans.length - 1] = { ...last, to: counter };
      else if (last?.origin !== origin || last.to < counter) spans.push({ origin, from: counter, to: counter });
    }
    return spans.slice(0, MAX_SPANS);
  }

  /** Drops the oldest window on a heartbeat. Returns the peer of each expired promise, once per promise. */
  beat(now: Micros): readonly number[] {
    this.#windows = [[], ...this.#windows.slice(0, WINDOWS - 1)];
    this.#adverts.clear();
    const broken: number[] = [];
    for (const [id, { from, until }] of this.#promises) {
      if (now < until) continue;
      this.#promises.delete(id);
      broken.push(from);
    }
    return broken;
  }

  /** Handles an IHAVE. Returns the spans to request: rumours that are missing and not yet requested elsewhere. */
  advertised(
    now: Micros,
    from: number,
    spans: readonly Span[],
    lacking: (span: Span) => readonly number[],
  ): readonly Span[] {
    const adverts = (this.#adverts.get(from) ?? 0) + 1;
    this.#adverts.set(from, adverts);
    if (adverts > MAX_ADVERTS) return [];
    const wanted: Span[] = [];
    for (const span of spans) {
      const { origin } = span;
      for (const counter of lacking(span)) {
        const id = idOf(origin, counter);
        if (this.#promises.has(id) || this.#promises.size >= MAX_PROMISES) continue;
        const last = wanted.at(-1);
        if (last?.origin === origin && last.to === counter - 1) wanted[wanted.length - 1] = { ...last, to: counter };
        else if (wanted.length < MAX_SPANS) wanted.push({ origin, from: counter, to: counter });
        else continue;
        this.#promises.set(id, { from, until: now + this.#promiseTimeout });
      }
    }
    return wanted;
  }

  clone(): LazyPush {
    const copy = new LazyPush(this.#promiseTimeout / PROMISE_HEARTBEATS);
    copy.#windows = this.#windows.map((window) => [...window]);
    copy.#promises = new Map(this.#promises);
    copy.#adverts = new Map(this.#adverts);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.list(this.#windows, (writer, window) =>
      writer.list(window, (inner, { origin, counter }) => inner.varint(origin).varint(counter)),
    );
    state.map(this.#promises, (writer, { from, until }) => writer.data([from, until]));
    state.data(this.#adverts);
  }
}

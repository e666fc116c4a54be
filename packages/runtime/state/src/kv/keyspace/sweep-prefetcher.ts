import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { endOfTurn } from '@hypersync/base/event-loop';
import type { Keyspace } from './keyspace.ts';
import type { Segment } from '../log/segment-log.ts';
import type { Geometry } from '../model/settings.ts';

/** With fewer keys than this many segments can hold, the index fits its cache. */
const MIN_SEGMENTS_OF_KEYS = 16;
/** The most full segments that one round of cleaning sweeps. */
const SEGMENTS_AHEAD = 3;
const KEYS_PER_TURN = 256;

/**
 * Looks up the keys of the segments that cleaning will sweep next. Writes wait for a sweep, which would otherwise spend
 * half of its time on these lookups if the index is large. Prefetching changes no result, so members need not keep the
 * same pace.
 */
export class SweepPrefetcher {
  /** Damage has been reported where it was found, and the sweep will meet any other failure again. */
  readonly #onFailed = bestEffortErrorHandler('Preparing to clean the store');
  readonly #minKeys: number;
  readonly #current: () => Keyspace | null;
  readonly #prefetched = new WeakSet<Segment>();
  #isRunning = false;

  /** @param current Returns null while the store cannot be used. */
  constructor({ records }: Geometry, current: () => Keyspace | null) {
    this.#minKeys = MIN_SEGMENTS_OF_KEYS * records;
    this.#current = current;
  }

  /** Prefetches in short steps until it is far enough ahead. Does nothing while an earlier call runs. Never rejects. */
  async run(): Promise<void> {
    const keyspace = this.#current();
    if (this.#isRunning || keyspace === null || keyspace.usage.keys < this.#minKeys) return;
    this.#isRunning = true;
    try {
      for (const _ of this.#steps(keyspace)) {
        await endOfTurn();
        if (this.#current() !== keyspace) return;
      }
    } catch (thrown) {
      this.#onFailed(thrown);
    } finally {
      this.#isRunning = false;
    }
  }

  *#steps({ log, index, state }: Keyspace): Generator<void> {
    for (;;) {
      const upcoming = log.segments.filter(({ sweptAt }) => sweptAt === 0).slice(0, SEGMENTS_AHEAD);
      const segment = upcoming.find((one) => !this.#prefetched.has(one));
      if (segment === undefined) return;
      this.#prefetched.add(segment);
      // In key order, neighbours share their blocks.
      const keys = Array.from(log.records(segment.number), ({ key }) => key).sort();
      yield;
      for (let at = 0; at < keys.length && segment.sweptAt === 0; at += KEYS_PER_TURN) {
        index.prefetch(state.active.id, keys.slice(at, at + KEYS_PER_TURN));
        yield;
      }
    }
  }
}

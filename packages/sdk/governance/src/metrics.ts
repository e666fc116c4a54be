/** A Prometheus metric type. */
export type MetricType = 'gauge' | 'counter' | 'histogram';

/** A histogram of durations. Buckets are cumulative, as in Prometheus. */
export interface Distribution {
  readonly count: number;
  /** The total duration, in seconds. */
  readonly sum: number;
  readonly buckets: readonly { readonly atMost: number; readonly count: number }[];
}

/** A metric's name, help text and current value, for the caller to export. */
export type Metric =
  | { readonly name: string; readonly type: 'gauge' | 'counter'; readonly help: string; readonly value: number }
  | { readonly name: string; readonly type: 'histogram'; readonly help: string; readonly value: Distribution };

/**
 * Returns the time in seconds on a monotonic clock. Durations are measured only if the caller provides one, and no
 * result depends on it.
 */
export type Stopwatch = () => number;

const BOUNDS = [0.000_01, 0.000_1, 0.001, 0.01, 0.1, 1, 10] as const;

/** Collects durations into a histogram. */
export class Durations {
  readonly #stopwatch: Stopwatch | null;
  readonly #counts = BOUNDS.map(() => 0);
  #count = 0;
  #sum = 0;

  constructor(stopwatch: Stopwatch | null) {
    this.#stopwatch = stopwatch;
  }

  /** Runs `body`, and records its duration if there is a stopwatch. */
  time<T>(body: () => T): T {
    if (this.#stopwatch === null) return body();
    const start = this.#stopwatch();
    const result = body();
    this.add(this.#stopwatch() - start);
    return result;
  }

  /** Returns the current time, or null without a stopwatch. For durations that span several calls. */
  now(): number | null {
    return this.#stopwatch === null ? null : this.#stopwatch();
  }

  add(seconds: number): void {
    if (!(seconds >= 0)) return;
    this.#count++;
    this.#sum += seconds;
    for (let i = 0; i < BOUNDS.length; i++) if (seconds <= BOUNDS[i]!) this.#counts[i]!++;
  }

  distribution(): Distribution {
    const buckets = BOUNDS.map((atMost, i) => ({ atMost, count: this.#counts[i]! }));
    return { count: this.#count, sum: this.#sum, buckets };
  }
}

import type { Distribution } from '@hypersync/governance';

/** The buckets' upper bounds, in seconds: three per decade from 0.1 ms to 10 s. */
export const BOUNDS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
] as const;

/** A latency histogram with fixed buckets. Adding a sample takes only a few comparisons. */
export class Latencies {
  /** The count in each bucket, not cumulative. The last element counts samples above all bounds. */
  readonly counts = new Float64Array(BOUNDS.length + 1);
  #sum = 0;

  /** The sum of all samples, in seconds. */
  get sum(): number {
    return this.#sum;
  }

  get count(): number {
    let count = 0;
    for (const one of this.counts) count += one;
    return count;
  }

  /** Returns the histogram with cumulative buckets, as Prometheus and the governance metrics expect. */
  distribution(): Distribution {
    let count = 0;
    const buckets = BOUNDS.map((atMost, bucket) => ({ atMost, count: (count += this.counts[bucket]!) }));
    return { count: this.count, sum: this.#sum, buckets };
  }

  add(seconds: number): void {
    let bucket = 0;
    while (bucket < BOUNDS.length && seconds > BOUNDS[bucket]!) bucket++;
    this.counts[bucket]!++;
    this.#sum += seconds;
  }

  clear(): void {
    this.counts.fill(0);
    this.#sum = 0;
  }

  /**
   * Returns the quantile `part` (0 to 1) in seconds, rounded up to a bucket bound and capped at the last one. Returns
   * null if there are no samples.
   */
  within(part: number): number | null {
    const wanted = part * this.count;
    if (wanted === 0) return null;
    let seen = 0;
    const bucket = this.counts.findIndex((count) => (seen += count) >= wanted);
    return BOUNDS[bucket] ?? BOUNDS[BOUNDS.length - 1]!;
  }
}

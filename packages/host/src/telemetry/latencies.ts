import type { Distribution } from '@hypersync/governance';

/** Upper bounds, seconds: three a decade from a tenth of a millisecond to ten seconds. */
export const BOUNDS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
] as const;

/** How long things took, in buckets: adding one costs a few comparisons, whatever came before. */
export class Latencies {
  /** By bound, and last what took longer than all; not cumulative. */
  readonly counts = new Float64Array(BOUNDS.length + 1);
  #sum = 0;

  /** Seconds. */
  get sum(): number {
    return this.#sum;
  }

  get count(): number {
    let count = 0;
    for (const one of this.counts) count += one;
    return count;
  }

  /** As Prometheus and the metrics of governance want it: each bucket includes those before it. */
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

  /** Seconds within which the share `part` of all ended, at a bucket's precision; null for none, the last bound for more. */
  within(part: number): number | null {
    const wanted = part * this.count;
    if (wanted === 0) return null;
    let seen = 0;
    const bucket = this.counts.findIndex((count) => (seen += count) >= wanted);
    return BOUNDS[bucket] ?? BOUNDS[BOUNDS.length - 1]!;
  }
}

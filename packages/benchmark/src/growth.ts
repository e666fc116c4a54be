import { collectGarbage } from '@hypersync/testkit/consensus';

/** One measured size. */
export interface Sample {
  readonly size: number;
  /** Seconds, or bytes. */
  readonly cost: number;
}

/**
 * Estimates the exponent k in cost ~ size^k, as the slope of a least-squares line through the logarithms. An exponent
 * of 1 is linear growth, and 0 means that the cost does not depend on the size.
 */
export function growth(samples: readonly Sample[]): number {
  const points = samples.map(({ size, cost }) => ({ x: Math.log(size), y: Math.log(cost) }));
  const mean = (pick: (point: { x: number; y: number }) => number): number =>
    points.reduce((sum, point) => sum + pick(point), 0) / points.length;
  const [x, y] = [mean((point) => point.x), mean((point) => point.y)];
  const covariance = mean((point) => (point.x - x) * (point.y - y));
  return covariance / mean((point) => (point.x - x) ** 2);
}

/** CPU seconds per call. Takes the minimum over several rounds, because interference only adds time. */
export function secondsOf(body: () => void, rounds = 9, secondsPerRound = 0.03): number {
  let [calls, least] = [1, Number.POSITIVE_INFINITY];
  for (let round = 0; round < rounds;) {
    const start = process.cpuUsage();
    for (let i = 0; i < calls; i++) body();
    const { user, system } = process.cpuUsage(start);
    const seconds = (user + system) / 1e6;
    if (seconds < secondsPerRound && round === 0) {
      calls *= 2; // Finding the number of calls also warms up the code.
      continue;
    }
    least = Math.min(least, seconds / calls);
    round++;
  }
  return least;
}

/** The heap bytes retained by the result of `build`. */
export function heapOf(build: () => unknown): number {
  const measure = (): number => {
    collectGarbage();
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };
  const before = measure();
  const held = { what: build() };
  const bytes = measure() - before;
  if (held.what === undefined) throw new TypeError('nothing was built');
  return bytes;
}

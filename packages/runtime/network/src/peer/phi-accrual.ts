/** Size of the sample window, as in the paper's experiments. */
const WINDOW = 1000;

/**
 * The phi accrual failure detector (Hayashibara, Défago, Yared, Katayama 2004). It outputs a suspicion level: phi 1
 * means that a live peer is silent this long once in 10 intervals, phi 8 once in 10^8. The caller supplies the time, in
 * any one unit.
 */
export class PhiAccrual {
  readonly #minDeviation: number;
  readonly #intervals: number[];
  #next = 0;
  #mean = 0;
  #deviation = 0;
  #last: number;

  /**
   * @param interval Expected heartbeat interval, used as the initial estimate. The standard deviation has a floor of a
   * quarter of it, so that one late timer does not make a very regular peer suspect.
   * @param now Counts as the first heartbeat.
   */
  constructor(interval: number, now: number) {
    this.#minDeviation = interval / 4;
    this.#intervals = [interval - this.#minDeviation, interval + this.#minDeviation];
    this.#last = now;
    this.#estimate();
  }

  heartbeat(now: number): void {
    this.#intervals[this.#next] = now - this.#last;
    this.#next = (this.#next + 1) % WINDOW;
    this.#last = now;
    this.#estimate();
  }

  /** Restarts the silence after the peer was unreachable, without recording a sample. */
  resume(now: number): void {
    this.#last = now;
  }

  /** Discounts `duration` from the current silence because the local process was paused. */
  discountPause(now: number, duration: number): void {
    this.#last = Math.min(now, this.#last + duration);
  }

  phi(now: number): number {
    return minusLog10OfTail((now - this.#last - this.#mean) / this.#deviation);
  }

  #estimate(): void {
    const { length } = this.#intervals;
    let sum = 0;
    let squares = 0;
    for (const interval of this.#intervals) sum += interval;
    this.#mean = sum / length;
    for (const interval of this.#intervals) squares += (interval - this.#mean) ** 2;
    this.#deviation = Math.max(Math.sqrt(squares / length), this.#minDeviation);
  }
}

/**
 * Returns -log10 of the probability that a standard normal variable exceeds `x`. Works with the log of the density,
 * because the probability itself underflows at phi 308.
 */
function minusLog10OfTail(x: number): number {
  const logDensity = -(x * x) / 2 - Math.log(2 * Math.PI) / 2;
  if (x > 2) {
    // Laplace's continued fraction of Mills' ratio.
    let fraction = x;
    for (let k = 60; k > 0; k--) fraction = x + k / fraction;
    return (Math.log(fraction) - logDensity) / Math.LN10;
  }
  if (x < -8) return 0;
  // Marsaglia's series, accurate near zero.
  let term = x;
  let sum = x;
  for (let k = 3; Math.abs(term) > 1e-17; k += 2) sum += term *= (x * x) / k;
  return Math.max(0, -Math.log10(0.5 - Math.exp(logDensity) * sum));
}

/** Samples that the estimate rests on, as in the paper's experiments. */
const WINDOW = 1000;

/**
 * The phi accrual failure detector (Hayashibara, Défago, Yared, Katayama 2004): not "dead or alive" but how surprising the
 * silence is. Phi 1 means that a live peer would be silent this long once in ten times, phi 8 once in 10^8. Pure: the caller
 * brings the time, in any unit, always the same.
 */
export class PhiAccrual {
  readonly #least: number;
  readonly #intervals: number[];
  #next = 0;
  #mean = 0;
  #deviation = 0;
  #last: number;

  /**
   * `interval`: how often the peer means to be heard; the estimate until there are samples. The deviation is never taken to
   * be under a quarter of it, or a perfectly regular peer would be suspected for one late timer. `now` counts as heard.
   */
  constructor(interval: number, now: number) {
    this.#least = interval / 4;
    this.#intervals = [interval - this.#least, interval + this.#least];
    this.#last = now;
    this.#estimate();
  }

  heartbeat(now: number): void {
    this.#intervals[this.#next] = now - this.#last;
    this.#next = (this.#next + 1) % WINDOW;
    this.#last = now;
    this.#estimate();
  }

  /** The silence until now was no silence of a live peer (it was away): heard again, nothing learnt. */
  resume(now: number): void {
    this.#last = now;
  }

  /** Of the silence until now, so much was the listener's own deafness. */
  excuse(now: number, duration: number): void {
    this.#last = Math.min(now, this.#last + duration);
  }

  phi(now: number): number {
    return minusLog10OfTail((now - this.#last - this.#mean) / this.#deviation);
  }

  #estimate(): void {
    const { length } = this.#intervals;
    let [sum, squares] = [0, 0];
    for (const interval of this.#intervals) sum += interval;
    this.#mean = sum / length;
    for (const interval of this.#intervals) squares += (interval - this.#mean) ** 2;
    this.#deviation = Math.max(Math.sqrt(squares / length), this.#least);
  }
}

/**
 * -log10 of the probability that a standard normal variable exceeds `x`. Through the logarithm of the density, so that it
 * does not end where the probability itself underflows (phi 308).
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
  // Marsaglia's series, good around the middle.
  let [term, sum] = [x, x];
  for (let k = 3; Math.abs(term) > 1e-17; k += 2) sum += term *= (x * x) / k;
  return Math.max(0, -Math.log10(0.5 - Math.exp(logDensity) * sum));
}

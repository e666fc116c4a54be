import type { Micros, NodeId } from '@hypersync/interface';
import type { SignedBatch, StateWriter } from '@hypersync/consensus-kit';
import type { Config } from '../config.ts';

/** Minimum number of samples needed to assess a primary. */
const MIN_SAMPLES = 16;
/** Maximum number of arrival times kept. The oldest are evicted, because some requests are never executed. */
const MAX_ARRIVALS = 8192;

/** Latency samples of one origin in one window. */
interface Waits {
  readonly sum: Micros;
  readonly count: number;
}

const meanOf = ({ sum, count }: Waits): Micros => Math.floor(sum / count);

/**
 * Detects a slow primary, following Aardvark (Clement et al., NSDI 2009). Without this check, a Byzantine primary could
 * delay every request until just before the view-change timeout.
 *
 * Two measures are compared with the best mean latency of the last n views:
 *
 * 1. Mean latency from arrival to execution, over windows of a quarter of the timeout. Other members could withhold
 *    their requests from the primary to discredit it, so a replica measures its own requests, unless more than f other
 *    origins are served faster. Without requests of its own, it measures the best-served origin.
 * 2. Per-origin service time, which detects starvation of a single member: the time from when this replica forwarded an
 *    origin's request to the primary until any request of that origin is executed. An origin that floods the primary
 *    cannot inflate it.
 *
 * If the network itself slows down, primaries are replaced until the history contains only the slower values.
 */
export class PrimaryMonitor {
  readonly #config: Config;
  readonly #self: NodeId;
  /** Number of members, which is also the number of views kept in the history. */
  readonly #members: number;
  #arrivals = new Map<string, Micros>();
  #history: readonly Micros[] = [];
  #windowStart: Micros = 0;
  #waits = new Map<NodeId, Waits>();
  /** Exponential moving average of each origin's request latency, with weight 1/8. */
  #typical = new Map<NodeId, Micros>();
  /** Mean latency of the last complete window in this view; null until there is one. */
  #mean: Micros | null = null;
  /** Average service time of each origin in this view. */
  #services = new Map<NodeId, Micros>();

  constructor(config: Config, self: NodeId, members: number) {
    this.#config = config;
    this.#self = self;
    this.#members = members;
  }

  get #timeout(): Micros {
    return this.#config.viewChangeTimeoutMs * 1000;
  }

  arrived(now: Micros, { key }: SignedBatch): void {
    this.#arrivals.set(key, now);
    if (this.#arrivals.size > MAX_ARRIVALS) this.#arrivals.delete(this.#arrivals.keys().next().value!);
  }

  /** Returns a request's arrival time, or 0 if it is not recorded. */
  arrivalOf({ key }: SignedBatch): Micros {
    return this.#arrivals.get(key) ?? 0;
  }

  /**
   * Records the latency of executed requests.
   * @param counts False while this replica is catching up, in which case the samples are discarded.
   */
  executed(now: Micros, bundles: readonly SignedBatch[], counts: boolean): void {
    for (const { key, origin } of bundles) {
      const arrived = this.#arrivals.get(key);
      this.#arrivals.delete(key);
      if (arrived === undefined || !counts) continue;
      const waited = now - arrived;
      const { sum, count } = this.#waits.get(origin) ?? { sum: 0, count: 0 };
      this.#waits.set(origin, { sum: sum + waited, count: count + 1 });
      const typical = this.#typical.get(origin) ?? waited;
      this.#typical.set(origin, typical + Math.trunc((waited - typical) / 8));
    }
    if (now - this.#windowStart < this.#timeout / 4) return;
    const mean = this.#meanOf(MIN_SAMPLES);
    if (mean === null) return;
    this.#mean = mean;
    this.#startWindow(now);
  }

  /** Returns the current window's mean latency, or null with fewer than `least` samples. */
  #meanOf(least: number): Micros | null {
    const own = this.#waits.get(this.#self);
    const others = [...this.#waits].filter(([origin]) => origin !== this.#self).map(([, waits]) => waits);
    if (!(own === undefined ? others : [own]).some(({ count }) => count >= least)) return null;
    const means = others.map(meanOf).sort((a, b) => a - b);
    if (own === undefined) return means[0]!;
    // If other origins are served well, a view change by this replica alone would fail. Ignore the f fastest, which may
    // be colluding with the primary.
    const maxFaulty = Math.floor((this.#members - 1) / 3);
    return Math.min(meanOf(own), means[maxFaulty] ?? Number.POSITIVE_INFINITY);
  }

  /** Records a service time, weighted by its duration so that later fast samples do not mask a slow one. */
  served(origin: NodeId, waited: Micros): void {
    const span = 8 * this.#timeout;
    const average = this.#services.get(origin) ?? 0;
    this.#services.set(origin, average + Math.trunc(((waited - average) * Math.min(waited, span)) / span));
  }

  #startWindow(now: Micros): void {
    this.#windowStart = now;
    this.#waits.clear();
  }

  /** Recent latency of the fastest origin. A request that takes several times as long was probably lost. */
  get typical(): Micros {
    return this.#typical.size === 0 ? 0 : Math.min(...this.#typical.values());
  }

  /** The highest acceptable mean latency, derived from the best of the recent primaries. */
  get allowed(): Micros {
    if (this.#history.length === 0) return this.#timeout / 2;
    return Math.max(this.#timeout / 8, this.#config.slowPrimaryFactor * Math.min(...this.#history));
  }

  /** Whether the current primary is slow enough to be replaced. */
  get isTooSlow(): boolean {
    if (this.#config.slowPrimaryFactor === 0) return false;
    return Math.max(this.#mean ?? 0, ...this.#services.values()) > this.allowed;
  }

  /** Starts the measurement of this view again. Slowness that too few others see was not caused by the primary. */
  discardSamples(now: Micros): void {
    this.#mean = null;
    this.#services.clear();
    this.#startWindow(now);
  }

  leave(): void {
    // Also record a primary that was replaced before a full window, so that the threshold adapts if all are slow.
    const mean = this.#mean ?? (this.isTooSlow ? this.#meanOf(1) : null);
    if (mean !== null) this.#history = [...this.#history, mean].slice(-this.#members);
    this.#mean = null;
    this.#services.clear();
  }

  /** Starts measuring a new view. Time that requests waited in earlier views is not counted against its primary. */
  enter(now: Micros): void {
    this.leave();
    this.#startWindow(now);
    for (const key of this.#arrivals.keys()) this.#arrivals.set(key, now);
  }

  clone(): PrimaryMonitor {
    const copy = new PrimaryMonitor(this.#config, this.#self, this.#members);
    copy.#arrivals = new Map(this.#arrivals);
    copy.#history = this.#history;
    copy.#windowStart = this.#windowStart;
    copy.#waits = new Map(this.#waits);
    copy.#typical = new Map(this.#typical);
    copy.#mean = this.#mean;
    copy.#services = new Map(this.#services);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#arrivals, this.#history, this.#windowStart, this.#typical, this.#mean]);
    state.data([this.#services, [...this.#waits].map(([origin, { sum, count }]) => [origin, sum, count])]);
  }
}

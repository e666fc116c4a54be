import type { Micros } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';
import type { Config } from './config.ts';

/** Each new sample has weight 1/SMOOTHING in the moving average. */
const SMOOTHING = 8;
/** Minimum admission limit, in operations, however slow the cluster is. */
const MIN_ADMITTED = 64;
/** The admission limit is the number of operations executed in this many target latencies at the current throughput. */
const QUEUE_DEPTH = 16;
/** The pipeline depth is kept in this many steps per batch, so that it can grow by less than a batch. */
const STEPS_PER_BATCH = 8;
/** The pipeline depth at the start, in batches. */
const INITIAL_DEPTH = 4;
const SECOND: Micros = 1_000_000;
/** The shortest window over which throughput is measured. */
const MIN_RATE_WINDOW: Micros = 100_000;

/**
 * Adapts a replica's batch size, pipeline depth and admission limit. The depth follows additive increase,
 * multiplicative decrease (Chiu and Jain, 1989) on the latency from proposal to execution. When the depth shrinks,
 * batches grow, because a batch's cost in signatures and fsyncs barely depends on its size. It uses only integer
 * arithmetic and affects nothing that replicas must agree on.
 */
export class FlowControl {
  readonly #config: Config;
  /** Pipeline depth in steps; see `STEPS_PER_BATCH`. */
  #depth: number;
  #batch = 1;
  #latency = 0;
  /** Average throughput of local clients, in operations per second. */
  #rate = 0;
  #windowStart: Micros = 0;
  #windowCount = 0;
  /** Primary only: when each sequence number was proposed. */
  #proposed = new Map<number, Micros>();
  #lastCut: Micros = 0;

  constructor(config: Config) {
    this.#config = config;
    this.#depth = STEPS_PER_BATCH * Math.min(INITIAL_DEPTH, config.maxPipeline);
  }

  /** Number of batches that may be in flight. */
  get depth(): number {
    return Math.max(1, Math.floor(this.#depth / STEPS_PER_BATCH));
  }

  /**
   * Target number of requests per batch. While other batches are in flight, the primary waits up to `batchDelayMs` for
   * it.
   */
  get batchSize(): number {
    return this.#batch;
  }

  /** Average latency from proposal to execution, in microseconds. */
  get latency(): Micros {
    return this.#latency;
  }

  /** Maximum number of pending operations of local clients. */
  get admission(): number {
    const { maxPending, targetLatencyMs } = this.#config;
    const limit = Math.ceil((this.#rate * targetLatencyMs * QUEUE_DEPTH) / 1000);
    return Math.min(maxPending, Math.max(MIN_ADMITTED, limit));
  }

  proposed(number: number, now: Micros): void {
    this.#proposed.set(number, now);
  }

  /**
   * Records the execution of a sequence number that this replica proposed. Within the target latency, a backlog
   * deepens the pipeline by one step, and batches shrink if there is none. Above the target, the depth falls by a
   * quarter and the batch size doubles, at most once per average latency.
   * @param backlog Number of requests still waiting to be proposed.
   */
  executed(number: number, now: Micros, backlog: number): void {
    const since = this.#proposed.get(number);
    if (since === undefined) return;
    this.#proposed.delete(number);
    const sample = now - since;
    this.#latency += this.#latency === 0 ? sample : Math.trunc((sample - this.#latency) / SMOOTHING);
    const { targetLatencyMs, maxPipeline, maxBatch } = this.#config;
    const target = targetLatencyMs * 1000;
    if (this.#latency <= target) {
      if (backlog > 0) this.#depth = Math.min(STEPS_PER_BATCH * maxPipeline, this.#depth + 1);
      else this.#batch = Math.max(1, this.#batch - 1);
    } else if (now - this.#lastCut > this.#latency) {
      this.#lastCut = now;
      this.#depth = Math.max(STEPS_PER_BATCH, this.#depth - (this.#depth >> 2));
      this.#batch = Math.min(maxBatch, this.#batch * 2);
    }
  }

  /**
   * Records executed operations of local clients. Each window moves the average throughput halfway to its own rate. A
   * window of over a second replaces the average.
   */
  served(count: number, now: Micros): void {
    this.#windowCount += count;
    const elapsed = now - this.#windowStart;
    if (elapsed < MIN_RATE_WINDOW) return;
    const rate = Math.floor((this.#windowCount * SECOND) / elapsed);
    this.#rate += elapsed > SECOND ? rate - this.#rate : Math.trunc((rate - this.#rate) / 2);
    this.#windowStart = now;
    this.#windowCount = 0;
  }

  /** Discards pending measurements at a view change. */
  reset(): void {
    this.#proposed.clear();
  }

  clone(): FlowControl {
    const copy = new FlowControl(this.#config);
    copy.#depth = this.#depth;
    copy.#batch = this.#batch;
    copy.#latency = this.#latency;
    copy.#rate = this.#rate;
    copy.#windowStart = this.#windowStart;
    copy.#windowCount = this.#windowCount;
    copy.#proposed = new Map(this.#proposed);
    copy.#lastCut = this.#lastCut;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#depth, this.#batch, this.#latency, this.#rate, this.#windowStart, this.#windowCount]);
    state.data([this.#proposed, this.#lastCut]);
  }
}

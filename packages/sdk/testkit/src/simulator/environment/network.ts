import type { Lane, Micros } from '@hypersync/interface';
import type { Prng } from '@hypersync/consensus-kit';
import type { MessageFaults } from '../faults.ts';
import type { SimulationOptions } from '../options.ts';

/**
 * The simulated network. Healthy links are FIFO per lane. Faults drop, duplicate, delay or reorder messages. Cuts are
 * reference-counted per direction, so that overlapping partitions heal independently.
 */
export class Network {
  readonly #size: number;
  readonly #cuts: Uint8Array;
  readonly #lastArrival: Float64Array;
  /** Extra delay per link, in microseconds. */
  readonly #slowness: Float64Array;
  readonly #random: Prng;
  readonly #latency: readonly [Micros, Micros];
  /** Transmission time per byte, in microseconds. `#busyUntil` is the time at which each lane becomes idle. */
  readonly #perByte: number;
  readonly #busyUntil: Float64Array;
  readonly #faults: MessageFaults;

  constructor(
    size: number,
    random: Prng,
    { latency = [200, 2000], bandwidth = Infinity }: Pick<SimulationOptions, 'latency' | 'bandwidth'>,
    faults: MessageFaults,
  ) {
    this.#size = size;
    this.#cuts = new Uint8Array(size * size);
    this.#lastArrival = new Float64Array(2 * size * size);
    this.#slowness = new Float64Array(size * size);
    this.#random = random;
    this.#latency = latency;
    this.#perByte = 1_000_000 / bandwidth;
    this.#busyUntil = new Float64Array(2 * size * size);
    this.#faults = faults;
  }

  cut(from: number, to: number): void {
    this.#cuts[from * this.#size + to]!++;
  }

  restore(from: number, to: number): void {
    this.#cuts[from * this.#size + to]!--;
  }

  slow(from: number, to: number, extra: Micros): void {
    this.#slowness[from * this.#size + to] = extra;
  }

  /**
   * Sends a message, and calls `arrive` with the arrival time of each copy. Returns whether it was sent or why it was
   * dropped.
   */
  send(
    {
      from,
      to,
      lane,
      bytes,
    }: { readonly from: number; readonly to: number; readonly lane: Lane; readonly bytes: number },
    now: Micros,
    arrive: (time: Micros) => void,
  ): 'sent' | 'cut' | 'lost' {
    const link = from * this.#size + to;
    const [least, most] = this.#latency;
    const latency = this.#random.between(least, most) * (lane === 'bulk' ? 2 : 1) + this.#slowness[link]!;
    if (this.#cuts[link]! > 0) return 'cut';
    const faults = this.#faults;
    if (faults.active) {
      if (faults.tryInject('loss', now)) return 'lost';
      if (faults.tryInject('duplicate', now)) arrive(now + latency + faults.extra('duplicate', 20 * most));
      if (faults.tryInject('reorder', now)) {
        arrive(now + latency + faults.extra('reorder', 10 * most));
        return 'sent';
      }
    }
    const held = faults.active && faults.tryInject('delay', now) ? faults.extra('delay', 50 * most) : 0;
    const slot = 2 * link + (lane === 'bulk' ? 1 : 0);
    const left = Math.max(now, this.#busyUntil[slot]!) + Math.ceil(bytes * this.#perByte);
    this.#busyUntil[slot] = left;
    const time = Math.max(left + latency + held, this.#lastArrival[slot]!);
    this.#lastArrival[slot] = time;
    arrive(time);
    return 'sent';
  }

  /**
   * Removes all cuts and delays. It also resets the lane queues, so that new messages do not wait behind delayed ones.
   */
  heal(): void {
    this.#cuts.fill(0);
    this.#lastArrival.fill(0);
    this.#busyUntil.fill(0);
    this.#slowness.fill(0);
  }
}

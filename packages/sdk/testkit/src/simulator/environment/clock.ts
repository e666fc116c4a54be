import type { Micros } from '@hypersync/interface';

const MILLION = 1_000_000;

/** A node's monotonic clock, with its own offset and a rate that faults can change. */
export class LocalClock {
  #from: Micros = 0;
  #local: Micros;
  #ppm = 0;

  constructor(offset: Micros) {
    this.#local = offset;
  }

  read(now: Micros): Micros {
    return this.#local + Math.floor(((now - this.#from) * (MILLION + this.#ppm)) / MILLION);
  }

  /** Sets the drift from now on, in parts per million. A negative value slows the clock. */
  setRate(now: Micros, ppm: number): void {
    this.#local = this.read(now);
    this.#from = now;
    this.#ppm = ppm;
  }

  /** Returns the first simulation time at which this clock reads `local`. */
  when(local: Micros): Micros {
    return this.#from + Math.max(0, Math.ceil(((local - this.#local) * MILLION) / (MILLION + this.#ppm)));
  }
}

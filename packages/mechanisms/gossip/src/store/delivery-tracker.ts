import { type StateWriter, type Vector, raised } from '@hypersync/consensus-kit';

interface RumourId {
  readonly origin: number;
  readonly counter: number;
}

/** Tracks the rumours delivered to the application, as a gap-free version vector plus the counters above it. */
export class DeliveryTracker {
  #vector: Vector;
  #beyond = new Map<number, Set<number>>();
  /** Rumours queued for delivery, in order. */
  #pending: RumourId[] = [];

  constructor(vector: Vector) {
    this.#vector = vector;
  }

  get vector(): Vector {
    return this.#vector;
  }

  /** Queues a rumour for delivery. */
  enqueue({ origin, counter }: RumourId): void {
    this.#pending.push({ origin, counter });
  }

  /** Records that the next `count` queued rumours were returned to the driver. */
  markDelivered(count: number): void {
    if (count === 0) return;
    for (const { origin, counter } of this.#pending.splice(0, count)) this.add(origin, counter);
  }

  add(origin: number, counter: number): void {
    let reached = this.#vector[origin]!;
    if (counter <= reached) return;
    const beyond = this.#beyond.get(origin);
    if (counter > reached + 1) {
      if (beyond === undefined) this.#beyond.set(origin, new Set([counter]));
      else beyond.add(counter);
      return;
    }
    reached++;
    while (beyond?.delete(reached + 1) === true) reached++;
    if (beyond?.size === 0) this.#beyond.delete(origin);
    this.#vector = raised(this.#vector, origin, reached);
  }

  /** Stops waiting for the rumours of an origin up to `counter`. */
  skip(origin: number, counter: number): void {
    const beyond = this.#beyond.get(origin) ?? new Set();
    for (const early of beyond) if (early <= counter) beyond.delete(early);
    this.#vector = raised(this.#vector, origin, counter - 1);
    this.add(origin, counter);
  }

  clone(): DeliveryTracker {
    const copy = new DeliveryTracker(this.#vector);
    for (const [origin, beyond] of this.#beyond) copy.#beyond.set(origin, new Set(beyond));
    copy.#pending = [...this.#pending];
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#vector, this.#beyond]);
    state.list(this.#pending, (writer, { origin, counter }) => writer.varint(origin).varint(counter));
  }
}

import type { Micros } from '@hypersync/interface';

/** Event kinds. They are small integers because the event loop switches on them millions of times. */
export const EVENT = { message: 1, timer: 2, flush: 3, crypto: 4, wake: 5, call: 6 } as const;
export type EventKind = (typeof EVENT)[keyof typeof EVENT];

/** A scheduled event. All kinds share one object shape, which keeps the event loop monomorphic. */
export interface SimEvent {
  readonly time: Micros;
  readonly sequence: number;
  readonly kind: EventKind;
  readonly node: number;
  /** For a message, the sender's index. Otherwise, the node's run number when the event was scheduled. */
  readonly extra: number;
  /** For a crypto event, the request's token. */
  readonly token: number;
  readonly bytes: Uint8Array | null;
  readonly call: (() => void) | null;
}

/** A binary heap ordered by time and then by insertion. The order is total, so each seed has exactly one schedule. */
export class EventQueue {
  readonly #heap: SimEvent[] = [];
  #sequence = 0;

  get size(): number {
    return this.#heap.length;
  }

  push(
    time: Micros,
    kind: EventKind,
    node: number,
    extra: number,
    token = 0,
    bytes: Uint8Array | null = null,
    call: (() => void) | null = null,
  ): void {
    const event: SimEvent = { time, sequence: ++this.#sequence, kind, node, extra, token, bytes, call };
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent]!;
      if (above.time <= time) break; // At equal times, the older event comes first.
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
  }

  pop(): SimEvent | null {
    const heap = this.#heap;
    const top = heap[0];
    if (top === undefined) return null;
    const last = heap.pop()!;
    const size = heap.length;
    if (size > 0) this.#sink(last, size);
    return top;
  }

  #sink(event: SimEvent, size: number): void {
    const heap = this.#heap;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= size) break;
      if (child + 1 < size && before(heap[child + 1]!, heap[child]!)) child++;
      if (!before(heap[child]!, event)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = event;
  }
}

function before(a: SimEvent, b: SimEvent): boolean {
  return a.time < b.time || (a.time === b.time && a.sequence < b.sequence);
}

import type { StateWriter } from '@hypersync/consensus-kit';
import { messageCost, idOf, rumourBytes, type Rumour } from '../rumour.ts';

/** Maximum bytes queued per link. Advertisements and push-pull deliver what does not fit. */
const QUEUE_BYTES = 4 * 1024 * 1024;

interface Queue {
  readonly waiting: Map<string, Rumour>;
  bytes: number;
}

/** Bounded FIFO queues of rumours to push, one per link. */
export class PushQueues {
  #queues = new Map<number, Queue>();
  #size = 0;
  #dropped = 0;

  /** Number of queued rumours across all links. */
  get size(): number {
    return this.#size;
  }

  /** Number of rumours dropped because a queue was full. */
  get dropped(): number {
    return this.#dropped;
  }

  push(to: number, rumour: Rumour): void {
    let queue = this.#queues.get(to);
    if (queue === undefined) {
      queue = { waiting: new Map(), bytes: 0 };
      this.#queues.set(to, queue);
    }
    const bytes = rumourBytes(rumour);
    if (queue.bytes + bytes > QUEUE_BYTES) {
      this.#dropped++;
      return;
    }
    queue.waiting.set(idOf(rumour.origin, rumour.counter), rumour);
    queue.bytes += bytes;
    this.#size++;
  }

  /** The peers with queued rumours, in ascending order. */
  get targets(): readonly number[] {
    return [...this.#queues.keys()].sort((a, b) => a - b);
  }

  /** Removes a rumour from the queue of a member that already has it. */
  seenAt(member: number, rumour: Rumour): void {
    const queue = this.#queues.get(member);
    if (queue === undefined || !queue.waiting.delete(idOf(rumour.origin, rumour.counter))) return;
    this.#size--;
    queue.bytes -= rumourBytes(rumour);
    if (queue.waiting.size === 0) this.#queues.delete(member);
  }

  /** Dequeues the rumours that fit in `budget` bytes, at least one. Discards those that the peer already has. */
  take(to: number, isKnown: (rumour: Rumour) => boolean, budget: number): readonly Rumour[] {
    const taken: Rumour[] = [];
    const queue = this.#queues.get(to);
    if (queue === undefined) return taken;
    let bytes = 0;
    for (const [id, rumour] of queue.waiting) {
      const isMissing = !isKnown(rumour);
      if (isMissing && taken.length > 0 && bytes + messageCost(rumour) > budget) break;
      queue.waiting.delete(id);
      queue.bytes -= rumourBytes(rumour);
      this.#size--;
      if (!isMissing) continue;
      bytes += messageCost(rumour);
      taken.push(rumour);
    }
    if (queue.waiting.size === 0) this.#queues.delete(to);
    return taken;
  }

  /** Discards the queue of a removed link. */
  forget(to: number): void {
    this.#size -= this.#queues.get(to)?.waiting.size ?? 0;
    this.#queues.delete(to);
  }

  clone(): PushQueues {
    const copy = new PushQueues();
    for (const [to, { waiting, bytes }] of this.#queues) copy.#queues.set(to, { waiting: new Map(waiting), bytes });
    copy.#size = this.#size;
    copy.#dropped = this.#dropped;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#queues, (writer, { waiting }) => writer.data([...waiting.keys()]));
    state.varint(this.#dropped);
  }
}

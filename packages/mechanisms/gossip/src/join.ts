import { covers, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import type { Replica } from './replica.ts';
import { batchAt } from './store/items.ts';
import type { Body, Outgoing } from './wire.ts';

type Chunk = Extract<Body, { type: 'chunk' }>;

const RETRY: Micros = 250_000;

/** Answers a joining member. The inherited state never changes, so any member can serve any part of it. */
export function serveChunk(to: number, offset: number, { archive, store }: Replica): Outgoing {
  const items = batchAt(archive.inherited, offset);
  return { to, lane: 'bulk', body: { type: 'chunk', offset, items, frontier: store.frontier } };
}

/** The progress of a new member. It fetches the inherited state, while push-pull brings it the rumours. */
export class Join {
  #deadline: Micros;
  #attempts = 0;
  /** The frontier of each peer when it first confirmed that the inherited state is complete. */
  #targets = new Map<number, Vector>();

  constructor(now: Micros) {
    this.#deadline = now;
  }

  get deadline(): Micros {
    return this.#deadline;
  }

  /** Whether this member has the inherited state, and every rumour that one of its peers had. */
  isComplete(frontier: Vector): boolean {
    return [...this.#targets.values()].some((target) => covers(frontier, target));
  }

  /** Asks the next peer if the last one has not answered in time. */
  tick(now: Micros, replica: Replica): readonly Outgoing[] {
    if (now < this.#deadline) return [];
    const { peers } = replica.writers;
    this.#attempts++;
    return [this.#fetch(now, peers[this.#attempts % peers.length]!, replica)];
  }

  receive(now: Micros, from: number, { offset, items, frontier }: Chunk, replica: Replica): readonly Outgoing[] {
    if (offset !== replica.archive.inherited.length) return [];
    if (items.length === 0) {
      if (!this.#targets.has(from)) this.#targets.set(from, frontier);
      return [];
    }
    replica.inherit(items);
    return [this.#fetch(now, from, replica)];
  }

  #fetch(now: Micros, to: number, { archive }: Replica): Outgoing {
    this.#deadline = now + RETRY;
    return { to, body: { type: 'fetch', offset: archive.inherited.length } };
  }

  clone(): Join {
    const copy = new Join(this.#deadline);
    copy.#attempts = this.#attempts;
    copy.#targets = new Map(this.#targets);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#deadline, this.#attempts, this.#targets]);
  }
}

import type { Lane, NodeId } from '@hypersync/interface';
import { MESSAGE_COST } from './outbox.ts';

/**
 * For each lane, the part of the capacity that it may fill, and how much one peer may hold as a multiple of the free
 * space in that part. A peer whose bulk lane is full can therefore still be sent heartbeats and votes.
 */
const RULES: Readonly<Record<Lane, { readonly part: number; readonly factor: number }>> = {
  bulk: { part: 7 / 8, factor: 2 },
  control: { part: 1, factor: 8 },
};

/** Below this part of the capacity, the rules admit every message. */
const UNCONTENDED_PART = 1 / 2;

/**
 * Shares one bound among the send queues of all peers. A peer may hold a multiple of what is still free (dynamic
 * thresholds; Choudhury and Hahne, 1998), so peers that do not read leave room for those that do.
 */
export class SendQuota {
  readonly #capacity: number;
  readonly #queues: () => readonly { readonly id: NodeId; readonly queued: number }[];
  /** What can be admitted before the queues have to be measured again. */
  #credit = 0;

  constructor(capacity: number, queues: () => readonly { readonly id: NodeId; readonly queued: number }[]) {
    this.#capacity = capacity;
    this.#queues = queues;
  }

  /** Returns whether a message of this length may be queued. */
  admit(to: NodeId, lane: Lane, length: number): boolean {
    const cost = length + MESSAGE_COST;
    this.#credit -= cost;
    if (this.#credit >= 0) return true;

    const queues = this.#queues();
    const total = queues.reduce((sum, { queued }) => sum + queued, cost);
    const held = queues.find(({ id }) => id === to)?.queued ?? 0;
    this.#credit = UNCONTENDED_PART * this.#capacity - total;
    const { part, factor } = RULES[lane];
    return held <= factor * (part * this.#capacity - total);
  }
}

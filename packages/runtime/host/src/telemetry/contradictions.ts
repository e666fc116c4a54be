import type { NodeId } from '@hypersync/interface';
import { Latencies } from './latencies.ts';

/**
 * A member's proven equivocation in one epoch. It is `active` while that epoch lasts. It is then `resolved` if the
 * member was convicted or removed, and `failed` if it kept its vote because the proof did not reach the log in time.
 */
export interface Fork {
  readonly member: NodeId;
  readonly offence: string;
  readonly epoch: number;
  readonly status: 'active' | 'resolved' | 'failed';
}

const KEPT_FORKS = 256;

/** Follows the equivocations of which this node has seen proof since it started. Times are in monotonic seconds. */
export class Contradictions {
  /** The time from the first proof against a member until it lost its vote. */
  readonly settling = new Latencies();
  readonly #open = new Map<NodeId, { readonly offence: string; readonly since: number }>();
  #closed: readonly Fork[] = [];
  #epoch = 0;
  #members: readonly NodeId[] = [];
  #found = 0;
  #failed = 0;

  get found(): number {
    return this.#found;
  }

  get open(): number {
    return this.#open.size;
  }

  get failed(): number {
    return this.#failed;
  }

  /** The most recent forks, oldest first. */
  get forks(): readonly Fork[] {
    const epoch = this.#epoch;
    const open = [...this.#open].map(([member, { offence }]): Fork => ({ member, offence, epoch, status: 'active' }));
    return [...this.#closed, ...open];
  }

  /** Counts an equivocation, unless the member already has an open one or has lost its vote. */
  record(now: number, member: NodeId = '', offence = ''): void {
    if (this.#open.has(member) || !this.#members.includes(member)) return;
    this.#found++;
    this.#open.set(member, { offence, since: now });
  }

  /** Closes the open equivocations when the node enters an epoch with these members. */
  entered(now: number, epoch: number, members: readonly NodeId[]): void {
    for (const [member, { offence, since }] of this.#open) {
      const status = members.includes(member) ? 'failed' : 'resolved';
      if (status === 'failed') this.#failed++;
      else this.settling.add(now - since);
      this.#closed = [...this.#closed, { member, offence, epoch: this.#epoch, status } as const].slice(-KEPT_FORKS);
    }
    this.#open.clear();
    this.#epoch = epoch;
    this.#members = members;
  }
}

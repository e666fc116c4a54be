import { MAX_TIMER_MS } from '@hypersync/base/duration';
import { proposalWindowsOf, type MemoryPlan } from '@hypersync/base/memory-plan';
import type { EpochMember } from '../member/epoch-member.ts';

/** What a pending write costs besides its value, in the host and in the mechanism. */
const OVERHEAD_BYTES = 256;
const LARGE_BYTES = 16 * 1024;

interface Waiter {
  readonly bytes: number;
  readonly wake: () => void;
}

/** The writes of one size class, which are admitted in the order of their arrival. */
interface Queue {
  limit: number;
  usedBytes: number;
  readonly waiting: Set<Waiter>;
}

/**
 * Limits the bytes that a member has given to its mechanism without an outcome. That includes attempts whose callers
 * have given up. Small writes have a window of their own, so that a lease's renewal does not wait behind large values.
 */
export class ProposalWindow {
  readonly #plan: MemoryPlan;
  #epoch = 0;
  readonly #small: Queue = { limit: 0, usedBytes: 0, waiting: new Set() };
  readonly #large: Queue = { limit: 0, usedBytes: 0, waiting: new Set() };

  constructor(plan: MemoryPlan) {
    this.#plan = plan;
  }

  /** Sizes the window for a member's epoch. */
  fit({ genesis: { epoch }, descriptor }: EpochMember): void {
    if (epoch.number === this.#epoch) return;
    this.#epoch = epoch.number;
    const windows = proposalWindowsOf(this.#plan, epoch.members.length, descriptor.faults.model !== 'crash');
    this.#small.limit = windows.smallBytes;
    this.#large.limit = windows.largeBytes;
  }

  /** Returns false, and acquires nothing, if the write would have to wait. */
  tryAcquire(bytes: number): boolean {
    const queue = this.#queueFor(bytes);
    return queue.waiting.size === 0 && this.#take(queue, bytes);
  }

  /** Resolves to whether the bytes were acquired in time. */
  acquire(bytes: number, timeoutMs: number): Promise<boolean> {
    const queue = this.#queueFor(bytes);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const timer = setTimeout(
      () => {
        queue.waiting.delete(waiter);
        resolve(false);
        this.#admit(queue);
      },
      Math.min(timeoutMs, MAX_TIMER_MS),
    );
    const wake = (): void => {
      clearTimeout(timer);
      resolve(true);
    };
    const waiter: Waiter = { bytes, wake };
    queue.waiting.add(waiter);
    this.#admit(queue);
    return promise;
  }

  release(bytes: number): void {
    const queue = this.#queueFor(bytes);
    queue.usedBytes -= bytes + OVERHEAD_BYTES;
    if (queue.waiting.size > 0) this.#admit(queue);
  }

  #queueFor(bytes: number): Queue {
    return bytes < LARGE_BYTES ? this.#small : this.#large;
  }

  /** A write that exceeds the whole window passes alone. */
  #take(queue: Queue, bytes: number): boolean {
    if (queue.usedBytes > 0 && queue.usedBytes + bytes > queue.limit) return false;
    queue.usedBytes += bytes + OVERHEAD_BYTES;
    return true;
  }

  #admit(queue: Queue): void {
    for (const waiter of queue.waiting) {
      if (!this.#take(queue, waiter.bytes)) return;
      queue.waiting.delete(waiter);
      waiter.wake();
    }
  }
}

import type { Input } from '@hypersync/interface';
import { InboxQuota } from './inbox-quota.ts';

/** Inputs of one priority that wait for a step. Their messages share a quota. */
export class InputQueue {
  readonly #inputs: Input[] = [];
  readonly #quota: InboxQuota;

  constructor(messageBytes: number) {
    this.#quota = new InboxQuota(messageBytes);
  }

  get isEmpty(): boolean {
    return this.#inputs.length === 0;
  }

  /** Number of messages dropped for lack of space. */
  get dropped(): number {
    return this.#quota.dropped;
  }

  /** Queues an input. A message is dropped, as by a congested network, if its sender is over its quota. */
  push(input: Input): void {
    if (input.t !== 'message') this.#inputs.push(input);
    else if (this.#quota.acquire(input.from, input.bytes))
      this.#inputs.push({ t: 'message', from: input.from, bytes: this.#quota.retain(input.bytes) });
  }

  /** Removes up to `limit` inputs in order, for as long as `accept` takes them. */
  take(limit: number, accept: (input: Input) => boolean): void {
    let taken = 0;
    for (const input of this.#inputs) {
      if (taken === limit || !accept(input)) break;
      if (input.t === 'message') this.#quota.release(input.from, input.bytes);
      taken++;
    }
    this.#inputs.splice(0, taken);
  }

  clear(): void {
    this.#inputs.length = 0;
  }
}

import type { StateMachine } from '@hypersync/host';

/**
 * Sums integers. Every member applies the same commands in the same order, so all compute the same sum. A command that
 * is not a number adds 0, because it has already been decided and cannot be refused.
 */
export class Sum implements StateMachine {
  #sum = 0;

  /** The return value becomes the result of `propose`. */
  apply(command: Uint8Array): Uint8Array {
    this.#sum += Math.trunc(Number(Buffer.from(command).toString())) || 0;
    return this.snapshot();
  }

  read(): readonly Uint8Array[] {
    return [this.snapshot()];
  }

  snapshot(): Uint8Array {
    return Buffer.from(String(this.#sum));
  }

  restore(snapshot: Uint8Array): void {
    const sum = Number(Buffer.from(snapshot).toString());
    if (!Number.isSafeInteger(sum)) throw new RangeError('The snapshot is not a valid sum.');
    this.#sum = sum;
  }
}

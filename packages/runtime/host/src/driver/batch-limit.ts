import { LIMITS } from '@hypersync/base';
import type { DurableImage, Persist } from '@hypersync/interface';

/** The most inputs of each priority that one step takes. */
export const MAX_BATCH_INPUTS = 4096;
const MIN_BATCH_INPUTS = 4;

/**
 * Limits the inputs of one step of a mechanism that stores the data itself. Such a mechanism may answer each small
 * query with its largest record, and all answers of a step are in memory at once.
 */
export class BatchLimit {
  readonly #replyBytes: number;
  #largestRecord = 1;

  constructor(image: DurableImage, replyBytes: number) {
    this.#replyBytes = replyBytes;
    for (const value of image.values()) this.#note(value);
  }

  get inputs(): number {
    const fitting = Math.floor(this.#replyBytes / this.#largestRecord);
    return Math.min(MAX_BATCH_INPUTS, Math.max(MIN_BATCH_INPUTS, fitting));
  }

  notePersisted(batches: readonly Persist[]): void {
    for (const { writes } of batches) for (const write of writes) if (write.op === 'put') this.#note(write.value);
  }

  /**
   * Tracks the largest record. A record that exceeds the limit of a proposal holds several values, so it counts only up
   * to that limit.
   */
  #note({ length }: Uint8Array): void {
    this.#largestRecord = Math.min(LIMITS.proposalBytes, Math.max(this.#largestRecord, length));
  }
}

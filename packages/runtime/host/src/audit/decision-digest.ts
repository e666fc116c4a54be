import { createHash, type Hash } from 'node:crypto';
import { AbiWriter, type Decision } from '@hypersync/interface';

/** A range of decisions and their digest. */
export interface DecisionBatch {
  readonly epoch: number;
  /**
   * Log index of the first decision (`to`: of the last). Without a total order, decisions are numbered in local
   * delivery order.
   */
  readonly from: number;
  readonly to: number;
  /** SHA-256, in hex. Under total order, all members compute the same digest for the same range. */
  readonly digest: string;
}

/** A batch always ends at a multiple of this index, so that members' digests can be compared. */
const BATCH_ALIGNMENT = 65_536;
const BUFFER_BYTES = 64 * 1024;
/** A value of at least this size is hashed directly, without a copy to the buffer. */
const COPIED_BYTES = 8 * 1024;

/**
 * Digests decisions in batches. Each decision is copied to a buffer that is hashed in bulk, which keeps the cost per
 * decision low.
 */
export class DecisionDigest {
  readonly #writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 2 * BUFFER_BYTES);
  readonly #done: (batch: DecisionBatch) => void;
  #hash: Hash = createHash('sha256');
  #epoch = 0;
  /** The index of the batch's first decision; 0 while the batch is empty. */
  #from = 0;
  #to = 0;

  constructor(done: (batch: DecisionBatch) => void) {
    this.#done = done;
  }

  /** Adds a decision. A change of epoch or a gap in the indexes ends the current batch first. */
  add({ position, session, sequence, proposer, key, value }: Decision): void {
    const index = position.class === 'total-order' ? position.index : this.#to + 1;
    if (position.epoch !== this.#epoch || index !== this.#to + 1) {
      this.end();
      this.#epoch = position.epoch;
      this.#to = index - 1;
    }
    if (this.#from === 0) this.#from = index;
    this.#to = index;
    const writer = this.#writer;
    writer.uint(index);
    writer.text(proposer);
    writer.uint(session);
    writer.uint(sequence);
    writer.text(key);
    writer.uint(value.length);
    if (value.length < COPIED_BYTES) writer.raw(value);
    else {
      this.#hashBuffer();
      this.#hash.update(value);
    }
    if (writer.length >= BUFFER_BYTES) this.#hashBuffer();
    if (index % BATCH_ALIGNMENT === 0) this.end();
  }

  /** Ends the current batch and reports it, unless it is empty. */
  end(): void {
    if (this.#from === 0) return;
    this.#hashBuffer();
    this.#done({ epoch: this.#epoch, from: this.#from, to: this.#to, digest: this.#hash.digest('hex') });
    this.#hash = createHash('sha256');
    this.#from = 0;
  }

  #hashBuffer(): void {
    this.#hash.update(this.#writer.written());
    this.#writer.reset();
  }
}

import { createHash, type Hash } from 'node:crypto';
import { BorderWriter, type Decision } from '@hypersync/interface';

/** Decisions that one digest stands for. */
export interface DecisionBatch {
  readonly epoch: number;
  /** Total order: index of the first and the last; in other classes decisions are counted as they came here. */
  readonly from: number;
  readonly to: number;
  /** SHA-256, hex. In a total order the same on every member for the same `from` and `to`. */
  readonly digest: string;
}

/** Batches end at multiples of this, so that members can be compared. */
const ALIGNED = 65_536;
const BUFFER_BYTES = 64 * 1024;

/** Digests decisions in batches: a copy for each, a hash for many, so that the log keeps its speed. */
export class DecisionDigest {
  readonly #writer = new BorderWriter(Number.MAX_SAFE_INTEGER, 2 * BUFFER_BYTES);
  readonly #done: (batch: DecisionBatch) => void;
  #hash: Hash = createHash('sha256');
  #epoch = 0;
  #from = 0;
  #to = 0;

  constructor(done: (batch: DecisionBatch) => void) {
    this.#done = done;
  }

  add({ position, session, sequence, proposer, key, value }: Decision): void {
    const place = position.class === 'total-order' ? position.index : this.#to + 1;
    if (position.epoch !== this.#epoch || place !== this.#to + 1) {
      this.end();
      this.#epoch = position.epoch;
      this.#to = place - 1;
    }
    if (this.#from === 0) this.#from = place;
    this.#to = place;
    const writer = this.#writer;
    writer.uint(place);
    writer.text(proposer);
    writer.uint(session);
    writer.uint(sequence);
    writer.text(key);
    writer.bytes(value);
    if (writer.length >= BUFFER_BYTES) this.#digest();
    if (place % ALIGNED === 0) this.end();
  }

  /** Hands over what there is since the last batch. */
  end(): void {
    if (this.#from === 0) return;
    this.#digest();
    this.#done({ epoch: this.#epoch, from: this.#from, to: this.#to, digest: this.#hash.digest('hex') });
    this.#hash = createHash('sha256');
    this.#from = 0;
  }

  #digest(): void {
    this.#hash.update(this.#writer.written());
    this.#writer.reset();
  }
}

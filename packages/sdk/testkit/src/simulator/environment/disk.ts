import { StateWriter } from '@hypersync/consensus-kit';
import type { DurableImage, Persist, StoreOp, Token } from '@hypersync/interface';

/**
 * One node's simulated storage. Batches become durable in order when flushed. A crash keeps the flushed batches and an
 * arbitrary prefix of the others.
 */
export class Disk {
  readonly #image = new Map<string, Uint8Array>();
  #pending: Persist[] = [];
  #flushing = 0;
  #durable: Token = 0;

  /** The highest durable persist token. */
  get durable(): Token {
    return this.#durable;
  }

  get pending(): readonly Persist[] {
    return this.#pending;
  }

  /** Sets the contents that the node finds at its first start. */
  begin(image: DurableImage): void {
    for (const [key, value] of image) this.#image.set(key, value);
  }

  write(batch: Persist): void {
    this.#pending.push(batch);
  }

  /**
   * Starts flushing all pending batches if a batch requests a sync and no flush is running. Returns whether a flush has
   * started.
   */
  beginFlush(): boolean {
    if (this.#flushing > 0 || !this.#pending.some((batch) => batch.sync)) return false;
    this.#flushing = this.#pending.length;
    return true;
  }

  /** Completes the running flush. Returns the tokens of the batches that requested a sync. */
  endFlush(): Token[] {
    const tokens: Token[] = [];
    for (const batch of this.#pending.splice(0, this.#flushing)) {
      applyWrites(this.#image, batch.writes);
      this.#durable = batch.token;
      if (batch.sync) tokens.push(batch.token);
    }
    this.#flushing = 0;
    return tokens;
  }

  isPending(token: Token): boolean {
    return this.#pending.some((batch) => batch.token === token);
  }

  /** Simulates a power loss that keeps the first `survivors` pending batches. Token numbering restarts. */
  crash(survivors: number): void {
    for (const batch of this.#pending.slice(0, survivors)) applyWrites(this.#image, batch.writes);
    this.#pending = [];
    this.#flushing = 0;
    this.#durable = 0;
  }

  /** Returns a copy of the durable state, with keys in UTF-16 order. */
  image(): DurableImage {
    const keys = [...this.#image.keys()].sort();
    return new Map(keys.map((key) => [key, this.#image.get(key)!.slice()]));
  }

  clone(): Disk {
    const copy = new Disk();
    for (const [key, value] of this.#image) copy.#image.set(key, value);
    copy.#pending = [...this.#pending];
    copy.#flushing = this.#flushing;
    copy.#durable = this.#durable;
    return copy;
  }

  /** Serializes the durable state and the pending batches for comparison. */
  digest(): Uint8Array {
    const writer = new StateWriter().map(this.#image, (one, value) => void one.bytes(value));
    writer.varint(this.#durable).list(this.#pending, (one, batch) => {
      one.varint(batch.token).list(batch.writes, (w, write) => {
        if (write.op === 'delete-range') w.string(`${write.op} ${write.from}`).string(write.to);
        else w.string(`${write.op} ${write.key}`).bytes(write.op === 'put' ? write.value : new Uint8Array(0));
      });
    });
    return writer.finish();
  }
}

/** Applies the writes of a persist batch to a node's durable state. */
export function applyWrites(image: Map<string, Uint8Array>, writes: readonly StoreOp[]): void {
  for (const write of writes) {
    if (write.op === 'put') image.set(write.key, write.value);
    else if (write.op === 'delete') image.delete(write.key);
    else for (const key of image.keys()) if (key >= write.from && key < write.to) image.delete(key);
  }
}

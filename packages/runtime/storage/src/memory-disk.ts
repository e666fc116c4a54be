import type { DurableImage, Persist, StoreOp, Token } from '@hypersync/interface';
import type { Disk } from './disk.ts';

/**
 * An in-memory {@link Disk} that gives only the guarantees of that interface: unflushed batches are lost on `close`.
 */
export class MemoryDisk implements Disk {
  readonly #image = new Map<string, Uint8Array>();
  #pending: Persist[] = [];
  #newest: Token = 0;
  #durable: Token = 0;
  #records: number;

  /** Creates a disk with the given durable contents, and the number of flushes that led to them. */
  constructor(image: DurableImage = new Map(), records = 0) {
    this.#records = records;
    for (const [key, value] of image) this.#image.set(key, Buffer.from(value));
  }

  get durable(): Token {
    return this.#durable;
  }

  get newest(): Token {
    return this.#newest;
  }

  get records(): number {
    return this.#records;
  }

  write(batch: Persist): void {
    if (batch.token <= this.#newest)
      throw new RangeError(`Persist token ${batch.token} is not greater than the previous token ${this.#newest}.`);
    this.#newest = batch.token;
    this.#pending.push(batch);
  }

  /** Completes one event loop turn later, like a real disk, and includes the batches written meanwhile. */
  async flush(): Promise<readonly Token[]> {
    await new Promise((resolve) => setImmediate(resolve));
    const last = this.#pending.findLastIndex((batch) => batch.sync);
    const tokens: Token[] = [];
    for (const batch of this.#pending.splice(0, last + 1)) {
      for (const write of batch.writes) this.#apply(write);
      this.#durable = batch.token;
      if (batch.sync) tokens.push(batch.token);
    }
    if (tokens.length > 0) this.#records++;
    return tokens;
  }

  /** Closes the disk as a crash would. Unflushed batches are discarded, and tokens start again. */
  async close(): Promise<void> {
    this.#pending = [];
    this.#newest = 0;
    this.#durable = 0;
  }

  image(): DurableImage {
    const keys = [...this.#image.keys()].sort();
    return new Map(keys.map((key) => [key, this.#image.get(key) ?? new Uint8Array()]));
  }

  #apply(write: StoreOp): void {
    // Copy the value, because a view would keep the plugin's whole reply alive.
    if (write.op === 'put') this.#image.set(write.key, Buffer.from(write.value));
    else if (write.op === 'delete') this.#image.delete(write.key);
    else for (const key of this.#image.keys()) if (key >= write.from && key < write.to) this.#image.delete(key);
  }
}

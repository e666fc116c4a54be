import { pooledCopy } from '@hypersync/base/buffer-memory';
import { AbiWriter, type Outcome } from '@hypersync/interface';
import { MAX_PACKED_WRITES, PACKED_SESSION, packWrite, type PackedWrite } from '@hypersync/state';
import type { OutcomeListener } from './outcome-listener.ts';

/** The size of a full entry. Larger entries gain little, and delay the first write in them. */
const ENTRY_BYTES = 128 * 1024;
/** Upper bound on the bytes that an entry needs for a write in addition to its value. */
const FRAMING_BYTES = 24;

/**
 * Collects the writes that arrive between two steps into one log entry. The mechanism then orders, stores and sends one
 * value instead of hundreds, and each write gets the outcome of that entry. A write that is alone is proposed as it is.
 */
export class WritePacker {
  readonly #propose: (listener: OutcomeListener, entry: PackedWrite) => void;
  readonly #writer = new AbiWriter(Number.MAX_SAFE_INTEGER);
  #listeners: OutcomeListener[] = [];
  #writes: PackedWrite[] = [];
  #bytes = 0;
  #maxBytes = ENTRY_BYTES;
  /** The writes in pending packed entries, without the first of each. */
  #sharingWrites = 0;

  constructor(propose: (listener: OutcomeListener, entry: PackedWrite) => void) {
    this.#propose = propose;
  }

  /** Whether no write is waiting for `flush`. */
  get isEmpty(): boolean {
    return this.#writes.length === 0;
  }

  /**
   * The pending writes that a count of proposals misses. The open entry is not a proposal yet, and a packed entry is
   * one proposal however many writes it holds.
   */
  get uncountedWrites(): number {
    return this.#sharingWrites + this.#writes.length;
  }

  /** Adds a write to the open entry, or to a new one if it does not fit. */
  add(listener: OutcomeListener, write: PackedWrite): void {
    const bytes = write.value.length + FRAMING_BYTES;
    if (this.#bytes + bytes > this.#maxBytes || this.#writes.length === MAX_PACKED_WRITES) this.flush();
    this.#listeners.push(listener);
    this.#writes.push(write);
    this.#bytes += bytes;
  }

  /** Proposes the open entry, if any. */
  flush(): void {
    if (this.isEmpty) return;
    const [listeners, writes, bytes] = [this.#listeners, this.#writes, this.#bytes];
    [this.#listeners, this.#writes, this.#bytes] = [[], [], 0];
    if (writes.length === 1) return this.#propose(listeners[0]!, writes[0]!);
    this.#sharingWrites += writes.length - 1;
    const resolve = (outcome: Outcome): void => this.#resolve(listeners, bytes, outcome);
    this.#propose({ resolve }, { session: PACKED_SESSION, sequence: 0, value: this.#encode(writes) });
  }

  #encode(writes: readonly PackedWrite[]): Uint8Array {
    this.#writer.reset();
    for (const write of writes) packWrite(this.#writer, write);
    return pooledCopy(this.#writer.written());
  }

  /**
   * Passes an entry's outcome to its writes. A final rejection may be due to the entry instead of its writes, for
   * example because the mechanism is configured for small values. The writes are then tried again in smaller entries,
   * and in the end each alone.
   */
  #resolve(listeners: readonly OutcomeListener[], bytes: number, outcome: Outcome): void {
    this.#sharingWrites -= listeners.length - 1;
    const isFinal = outcome.kind === 'rejected' && !outcome.retryable;
    if (isFinal) this.#maxBytes = Math.min(this.#maxBytes, Math.floor(bytes / 2));
    const passed = isFinal ? { ...outcome, retryable: true } : outcome;
    for (const listener of listeners) listener.resolve(passed);
  }
}

import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Epoch, NodeId, StopSign } from '@hypersync/interface';
import { MAX_ID_BYTES } from '../authenticator.ts';
import { ByteReader, ByteWriter } from '../codec.ts';
import type { StateWriter } from '../state-writer.ts';
import { hashKey } from './hash-key.ts';
import { retryKey, retryKeysOf, type SignedBatch, type Operation } from './signed-batch.ts';
import { Sessions } from './sessions.ts';

/**
 * The maximum span of an origin's undecided batch numbers. A number this far below the origin's highest applied one has
 * either been applied or never will be.
 */
export const ORIGIN_WINDOW = 1024;
/** Each pool's quota for one origin's undecided batches, in bytes. */
export const ORIGIN_BYTES = 8 * 1024 * 1024;
const MAX_STOP_METADATA = 64 * 1024;
const MAX_ORIGINS = 4096;

/**
 * The result of one operation in a decided batch. `index` is the index of its decision, of the original decision for a
 * duplicate, or of the last decision before a read.
 */
export interface Applied {
  readonly operation: Operation;
  /** The operation's index within the batch, from 0. */
  readonly place: number;
  /** `retryKey` of the operation. */
  readonly key: string | null;
  /**
   * `stopped` means that a stop request was counted. The epoch ends only when `LedgerOptions.mayStop` is satisfied.
   * `sealed` means that the epoch had ended before this operation, and `invalid` that its stop sign was unusable.
   */
  readonly result: 'delivered' | 'duplicate' | 'read' | 'accused' | 'stopped' | 'sealed' | 'invalid';
  readonly index: number;
}

interface OriginWindow {
  /** The origin's latest run number. */
  readonly incarnation: number;
  highest: number;
  /** The applied batch numbers above `highest - ORIGIN_WINDOW`. */
  readonly recent: Set<number>;
}

/** Options for a `Ledger`. */
export interface LedgerOptions {
  readonly epoch: Epoch;
  /** Whether matching stop requests from these origins are enough to end the epoch. By default, one is enough. */
  readonly mayStop?: (origins: ReadonlySet<NodeId>) => boolean;
}

export const LEDGER_OPTIONS: OptionRules<LedgerOptions> = { epoch: 'number', mayStop: 'function?' };

/**
 * The operation log, which turns decided batches into numbered decisions and removes duplicates. It depends only on the
 * decided order, so it is identical on all correct nodes.
 *
 * A replayed batch is always detected, from its origin's run number and a window of batch numbers. A client retry in a
 * different batch is detected within the last `SESSION_WINDOW` decisions.
 */
export class Ledger {
  /** Index of the last decision. */
  index = 0;
  /** The decided stop sign, if any. Nothing is delivered after it. */
  sealed: StopSign | null = null;
  readonly #options: LedgerOptions;
  readonly #origins = new Map<NodeId, OriginWindow>();
  /**
   * The deduplication table. Two 48-bit parts of the retry key serve as session and sequence number, so that a
   * different value counts as a different operation.
   */
  #sessions = new Sessions();
  /** Each origin's latest requested stop sign, hex-encoded. */
  readonly #stops = new Map<NodeId, string>();

  constructor(options: LedgerOptions) {
    assertOptions('Ledger', options, LEDGER_OPTIONS);
    this.#options = options;
  }

  /**
   * Whether applying the batch would have no effect, because it was applied, its origin has moved past it, or the epoch
   * is sealed.
   */
  isDecided(batch: Pick<SignedBatch, 'origin' | 'incarnation' | 'number'>): boolean {
    const window = this.#origins.get(batch.origin);
    if (this.sealed !== null) return true;
    if (window === undefined || batch.incarnation > window.incarnation) return false;
    if (batch.incarnation < window.incarnation) return true;
    return batch.number <= window.highest - ORIGIN_WINDOW || window.recent.has(batch.number);
  }

  /** Whether this batch number was applied. Only numbers within the origin's current window are known. */
  wasApplied(batch: Pick<SignedBatch, 'origin' | 'incarnation' | 'number'>): boolean {
    const window = this.#origins.get(batch.origin);
    return window?.incarnation === batch.incarnation && window.recent.has(batch.number);
  }

  /** Returns the index of an earlier decision of the same operation, or null. */
  indexOf(operation: Operation): number | null {
    const key = retryKey(operation);
    return key === null ? null : this.#earlier(key) || null;
  }

  /** Returns the decision index for a retry key, or 0 if there is none. */
  #earlier(key: string): number {
    return this.#sessions.find(halfOf(key, 0), halfOf(key, 1), this.index);
  }

  #remember(key: string, index: number): void {
    this.#sessions.forgetBefore(index);
    this.#sessions.remember(halfOf(key, 0), halfOf(key, 1), index);
  }

  /** Applies a decided batch and returns each operation's result. Returns an empty list if `isDecided` is true. */
  apply(batch: SignedBatch): Applied[] {
    if (this.isDecided(batch)) return [];
    this.#note(batch);
    const keys = retryKeysOf(batch);
    return batch.operations.map((operation, place) => {
      const key = keys[place]!;
      const earlier = key === null || this.sealed !== null ? 0 : this.#earlier(key);
      const result = earlier === 0 ? this.#applyOne(operation, batch.origin) : 'duplicate';
      if (key !== null && result === 'delivered') this.#remember(key, this.index);
      return { operation, place, key, result, index: earlier || this.index };
    });
  }

  /** Applies an operation that is not a duplicate. */
  #applyOne({ kind, value }: Operation, origin: NodeId): Applied['result'] {
    if (this.sealed !== null) return 'sealed';
    if (kind === 'read') return 'read';
    if (kind === 'accuse') return 'accused';
    if (kind === 'stop') return this.#stop(value, origin);
    this.index++;
    return 'delivered';
  }

  #stop(encoded: Uint8Array, origin: NodeId): 'stopped' | 'invalid' {
    const sign = decodeStopSign(encoded);
    if (sign === null || sign.nextEpoch <= this.#options.epoch) return 'invalid';
    const request = hashKey(encoded);
    this.#stops.set(origin, request);
    const origins = new Set([...this.#stops].filter(([, other]) => other === request).map(([id]) => id));
    if (this.#options.mayStop?.(origins) ?? true) this.sealed = sign;
    return 'stopped';
  }

  #note(batch: SignedBatch): void {
    let window = this.#origins.get(batch.origin);
    if (window?.incarnation !== batch.incarnation) {
      window = { incarnation: batch.incarnation, highest: 0, recent: new Set() };
      this.#origins.set(batch.origin, window);
    }
    window.recent.add(batch.number);
    if (batch.number <= window.highest) return;
    window.highest = batch.number;
    const floor = window.highest - ORIGIN_WINDOW;
    for (const number of window.recent) if (number <= floor) window.recent.delete(number);
  }

  /** Encodes the operation log canonically, so that members can sign a digest of it. */
  encode(): Uint8Array {
    const writer = new ByteWriter(1024).varint(this.index);
    writer.bytes(this.sealed === null ? new Uint8Array(0) : encodeStopSign(this.sealed));
    const origins = [...this.#origins].sort(([a], [b]) => (a < b ? -1 : 1));
    writer.list(origins, (w, [id, window]) => {
      w.string(id).varint(window.incarnation).varint(window.highest);
      w.list(
        [...window.recent].sort((a, b) => a - b),
        (w2, number) => void w2.varint(window.highest - number),
      );
    });
    this.#sessions.write(writer, this.index);
    const stops = [...this.#stops].sort(([a], [b]) => (a < b ? -1 : 1));
    writer.list(stops, (w, [id, request]) => void w.string(id).string(request));
    return writer.finish();
  }

  /** Decodes the output of `encode`. Returns null if the input is malformed or exceeds a limit. */
  static decode(bytes: Uint8Array, options: LedgerOptions): Ledger | null {
    assertOptions('Ledger.decode', options, LEDGER_OPTIONS);
    const ledger = new Ledger(options);
    const reader = new ByteReader(bytes);
    ledger.index = reader.varint();
    const stop = reader.bytes(MAX_STOP_METADATA + 16);
    if (stop.length > 0) {
      ledger.sealed = decodeStopSign(stop);
      if (ledger.sealed === null) reader.fail();
    }
    reader.list(MAX_ORIGINS, (r) => {
      const id = r.string(MAX_ID_BYTES);
      const incarnation = r.varint();
      const highest = r.varint();
      const recent = new Set(r.list(ORIGIN_WINDOW, (r2) => highest - r2.varint(ORIGIN_WINDOW)));
      ledger.#origins.set(id, { incarnation, highest, recent });
    });
    ledger.#sessions = Sessions.read(reader);
    reader.list(MAX_ORIGINS, (r) => {
      const id = r.string(MAX_ID_BYTES);
      ledger.#stops.set(id, r.string(2 * MAX_STOP_METADATA + 64));
    });
    return reader.done() ? ledger : null;
  }

  clone(): Ledger {
    const copy = new Ledger(this.#options);
    copy.index = this.index;
    copy.sealed = this.sealed;
    for (const [id, window] of this.#origins) copy.#origins.set(id, { ...window, recent: new Set(window.recent) });
    copy.#sessions = this.#sessions.clone();
    for (const [id, request] of this.#stops) copy.#stops.set(id, request);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.bytes(this.encode());
  }
}

/** Returns the first or second 48 bits of a `shortKey`. */
function halfOf(key: string, half: 0 | 1): number {
  const at = 3 * half;
  return (key.charCodeAt(at) * 0x1_0000 + key.charCodeAt(at + 1)) * 0x1_0000 + key.charCodeAt(at + 2);
}

export function encodeStopSign(sign: StopSign): Uint8Array {
  return new ByteWriter(sign.metadata.length + 16).varint(sign.nextEpoch).bytes(sign.metadata).finish();
}

/** Decodes a stop sign. Returns null if it is malformed or its metadata exceeds 64 KiB. */
export function decodeStopSign(bytes: Uint8Array): StopSign | null {
  const reader = new ByteReader(bytes);
  const sign = { nextEpoch: reader.varint(), metadata: reader.bytes(MAX_STOP_METADATA) };
  return reader.done() ? sign : null;
}

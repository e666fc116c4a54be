import { codes, HyperSyncError } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { KeyRange } from '@hypersync/kv-model';
import type { RecordView } from '../kv/model/record.ts';
import { Refusal } from '../kv/model/refusal.ts';
import type { Store } from '../kv/store.ts';
import { HeldLog, type StoredEntry } from './held-log.ts';
import type { Pacer } from './pacer.ts';
import { countRange, scanRange, type Scan } from './stable-scan.ts';

const RANGE: OptionRules<KeyRange> = { key: 'bytes', end: 'bytes?' };

/**
 * A long read from this node's copy of the store. A scan finds the locators of entries, whose values can then be read
 * in parts. Compaction does not affect the reader, because the node keeps the needed segments on disk until the reader
 * is closed. The reader checks no permissions. Scans and reads must be done within `step`.
 */
export class StoreReader {
  /** The store's revision when the reader was opened. */
  readonly revision: number;
  readonly #store: Store;
  readonly #log: HeldLog;
  readonly #pacer: Pacer;

  constructor(store: Store, pacer: Pacer) {
    const { keyspace } = store.state;
    this.revision = keyspace.state.revision;
    this.#store = store;
    this.#log = new HeldLog(keyspace);
    this.#pacer = pacer;
  }

  /** The oldest revision that it can scan. */
  get oldestRevision(): number {
    return this.#log.oldestRevision;
  }

  /** False once the node has replaced its state or restored a backup. */
  get isValid(): boolean {
    return this.#store.isUsable && this.#store.state.keyspace === this.#log.keyspace && this.#log.isCurrent;
  }

  /**
   * Runs a short part of the read, in turn with those of other readers.
   * @throws HS-2020 if the reader is no longer valid, or HS-2401 if the revision is not available to it.
   */
  step<T>(read: () => T): Promise<T> {
    return this.#pacer.run(() => {
      try {
        if (!this.isValid) throw new HyperSyncError(codes.nodeNotRunning, 'The state has been replaced.');
        this.#log.renew();
        return read();
      } catch (thrown) {
        throw thrown instanceof Refusal ? thrown.toError() : thrown;
      }
    });
  }

  /**
   * Scans a range at a revision that the node has applied.
   * @param written Ranges to read at the next revision instead.
   * @param limit The scan ends with the step that reaches this number of keys.
   */
  scan(range: KeyRange, revision: number, written: readonly KeyRange[] = [], limit = Number.POSITIVE_INFINITY): Scan {
    checkOptions('reader.scan', range, RANGE);
    return scanRange(this.#log, range, revision, written, limit);
  }

  /** Counts the keys that `scan` finds, without visiting them. Each call of `next` is one step. */
  count(range: KeyRange, revision: number, written: readonly KeyRange[] = []): Generator<void, number, void> {
    checkOptions('reader.count', range, RANGE);
    return countRange(this.#log, range, revision, written);
  }

  /** Declares that all locators have been found, so that later segments need not be kept. */
  endScans(): void {
    this.#log.freeze();
  }

  /** Returns the entry that another record refers to, or null if that has been reclaimed. */
  readonly follow = (reference: number): StoredEntry | null => this.#log.follow(reference);

  entryAt(locator: number): StoredEntry {
    return this.#log.entryAt(locator);
  }

  /** Returns an entry in place until the next read, with its value if that is at most `maxValueBytes` long. */
  viewAt(locator: number, maxValueBytes: number): RecordView {
    return this.#log.viewAt(locator, maxValueBytes);
  }

  /** Returns a part of a value. Copy it to keep it, because it may be a view of a whole segment. */
  readValue(entry: Pick<StoredEntry, 'locator' | 'key'>, offset: number, length: number): Uint8Array {
    return this.#log.readValue(entry, offset, length);
  }

  close(): void {
    this.#log.close();
  }
}

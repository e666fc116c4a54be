import { keyIdIn, STORE_PREFIX } from './envelope.ts';
import type { KeyReplica } from './key-replica.ts';
import type { KeyTable } from './key-table.ts';
import { recordsIn, type ChangeFeed, type RecordStore } from './record-store.ts';

/**
 * Counts the personal values whose data key is missing: a majority knows the key neither as live nor as destroyed, as
 * after a restore into a new cluster. Only the key says whose data a value is, so such a value could belong to any
 * subject.
 */
export class MissingKeys {
  readonly #table: KeyTable;
  readonly #replica: KeyReplica;
  readonly #store: RecordStore;
  readonly #feed: ChangeFeed | undefined;
  /** The number of values under each missing key. */
  #counts = new Map<string, number>();
  #values = 0;
  #needsScan = true;
  /** The size of the table when `#counts` was last compared with it, or null before the first comparison. */
  #comparedSize: number | null = null;
  #updating: Promise<unknown> = Promise.resolve();

  constructor(table: KeyTable, replica: KeyReplica, store: RecordStore) {
    this.#table = table;
    this.#replica = replica;
    this.#store = store;
    this.#feed = store.follow?.(STORE_PREFIX);
  }

  /** The number of values as of the last update; null while they are being counted. */
  get values(): number | null {
    return this.#needsScan ? null : this.#values;
  }

  /** The IDs of the missing keys as of the last update. */
  get ids(): readonly string[] {
    return [...this.#counts.keys()];
  }

  /**
   * Returns the number of values, including everything that was decided before the call.
   *
   * @throws HS-2662 if a key is unknown here and no majority answers.
   */
  async count(): Promise<number> {
    await this.#feed?.catchUp();
    return this.update();
  }

  /** Like `count`, but it asks the cluster only if this member's copy of the store shows an unknown key. */
  update(): Promise<number> {
    const updated = this.#updating.then(() => this.#update());
    // The caller gets the error through `updated`. The next update only needs to know that this one has ended.
    this.#updating = updated.catch(() => {});
    return updated;
  }

  close(): void {
    this.#feed?.close();
  }

  async #update(): Promise<number> {
    const changed = this.#feed?.take() ?? null;
    const hasUnknownKey = (): boolean => changed?.some((key) => this.#unknownIdIn(key) !== undefined) ?? true;
    if (this.#needsScan || changed === null) await this.#scan();
    else if (hasUnknownKey()) {
      // Usually this member has only missed the creation of a key, and catching up avoids a scan. If catching up fails,
      // the next update scans.
      this.#needsScan = true;
      await this.#replica.catchUp();
      if (hasUnknownKey()) await this.#scan();
    }
    this.#needsScan = false;
    if (this.#comparedSize !== this.#table.size) this.#dropKnownKeys();
    return this.#values;
  }

  async #scan(): Promise<void> {
    this.#needsScan = true;
    const counts = new Map<string, number>();
    for await (const { key } of recordsIn(this.#store, STORE_PREFIX, { keysOnly: true })) {
      const id = this.#unknownIdIn(key);
      if (id !== undefined) counts.set(id, (counts.get(id) ?? 0) + 1);
    }
    // A key is on a majority before its first value is written.
    if (counts.size > 0) await this.#replica.catchUp();
    this.#counts = counts;
    this.#dropKnownKeys();
  }

  #dropKnownKeys(): void {
    this.#comparedSize = this.#table.size;
    this.#values = 0;
    for (const [id, count] of this.#counts) {
      if (this.#table.has(id)) this.#counts.delete(id);
      else this.#values += count;
    }
  }

  #unknownIdIn(storeKey: string): string | undefined {
    const id = keyIdIn(storeKey);
    return id === undefined || this.#table.has(id) ? undefined : id;
  }
}

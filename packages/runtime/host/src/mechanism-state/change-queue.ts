import { LIMITS } from '@hypersync/base';
import type { StateEntry, TypedValue } from '@hypersync/interface';
import { sizeOf } from './keys.ts';

/** The memory that a change takes besides its key and values. */
const CHANGE_BYTES = 128;
/** The keys that are read at a time. */
const MAX_READS = 32;

interface Change {
  readonly key: string;
  /** A change is superseded if its key is overwritten before it has been read. */
  state: 'unread' | 'reading' | 'known' | 'superseded';
  values: readonly TypedValue[];
  readonly bytes: number;
}

/**
 * The changes that a watch has yet to report. Siblings and typed values are read only when the consumer asks, so their
 * updates may be combined. A key's values never go back in time, and no plain write or delete is left out.
 */
export class ChangeQueue {
  readonly #changes = new Set<Change>();
  /** The unread and reading changes of each key, oldest first. */
  readonly #open = new Map<string, Change[]>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** @param values What the key holds now, or null if that must be read. */
  push(key: string, values: readonly TypedValue[] | null): void {
    const open = this.#open.get(key) ?? [];
    if (values !== null) {
      for (const change of open) change.state = 'superseded';
      this.#open.delete(key);
      this.#append(key, 'known', values);
    } else if (open.at(-1)?.state !== 'unread') {
      this.#open.set(key, [...open, this.#append(key, 'unread', [])]);
    }
  }

  /** Removes the next changes, up to the size of a response. An entry without values is a delete. */
  async take(read: (key: string) => Promise<readonly TypedValue[]>): Promise<readonly StateEntry[]> {
    const next = this.#changes.values().take(MAX_READS).toArray();
    await Promise.all(next.filter(({ state }) => state === 'unread').map((change) => this.#read(change, read)));

    const taken: StateEntry[] = [];
    let room: number = LIMITS.rangeBytes;
    for (const change of this.#changes) {
      if (change.state === 'unread' || change.state === 'reading') break;
      room -= CHANGE_BYTES + sizeOf(change);
      if (room < 0 && taken.length > 0) break;
      this.#changes.delete(change);
      this.#bytes -= change.bytes;
      if (change.state === 'known') taken.push({ key: change.key, values: change.values });
    }
    return taken;
  }

  #append(key: string, state: Change['state'], values: readonly TypedValue[]): Change {
    const change = { key, state, values, bytes: CHANGE_BYTES + sizeOf({ key, values }) };
    this.#changes.add(change);
    this.#bytes += change.bytes;
    return change;
  }

  async #read(change: Change, read: (key: string) => Promise<readonly TypedValue[]>): Promise<void> {
    change.state = 'reading';
    const values = await read(change.key);
    const open = this.#open.get(change.key);
    if (open?.includes(change) !== true) return;
    change.state = 'known';
    change.values = values;
    open.splice(open.indexOf(change), 1);
    if (open.length === 0) this.#open.delete(change.key);
  }
}

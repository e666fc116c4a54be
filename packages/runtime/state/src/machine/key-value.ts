import { AbiReader, AbiWriter, type KeyedValues } from '@hypersync/interface';
import { decodeWrite, type KeyWrite } from '@hypersync/kv-model';
import { pack, RECENT_BYTES, RecentValues, unpack, type Packed } from './recent-values.ts';
import type { Machine } from './state-machine.ts';

/** Upper bound on the bytes that the lengths of a key and a value take in a snapshot. */
const LENGTHS = 16;

/** The results of a conditional write (one with `expected`). */
export const CHANGED = Uint8Array.of(1);
export const UNCHANGED = Uint8Array.of(0);

/** Upper bound on an entry's size in a snapshot; 0 if there is no value. */
const sizeOf = (key: string, value: { readonly length: number } | null | undefined): number =>
  value == null ? 0 : 3 * key.length + value.length + LENGTHS;

/** The built-in state machine of feature version 1: a map in memory, and the most recently decided values. */
export class KeyValue implements Machine {
  readonly recentValues = new RecentValues();
  #map = new Map<string, Packed>();
  #mapBytes = 0;

  /** The recent values, oldest first: at least the last 256, or as many as fit into 1 MiB. */
  get recent(): readonly Uint8Array[] {
    return this.recentValues.all.map(unpack);
  }

  get usage(): { readonly keys: number; readonly bytes: number } {
    return { keys: this.#map.size, bytes: this.#mapBytes };
  }

  apply(value: Uint8Array): Uint8Array | null {
    const packed = this.recentValues.add(value);
    const write = decodeWrite(value);
    return write === null ? null : this.#perform(write, packed);
  }

  outgrows(command: Uint8Array, bytes: number): boolean {
    if (this.#mapBytes + 3 * command.length + LENGTHS <= bytes) return false;
    const write = decodeWrite(command);
    const growth = write === null ? 0 : this.#growth(write);
    return growth > 0 && this.#mapBytes + growth > bytes;
  }

  read(key: string): readonly Uint8Array[] {
    const value = this.#map.get(key);
    return value === undefined ? [] : [unpack(value)];
  }

  snapshot(): Uint8Array {
    const recent = this.recentValues.latest;
    const entries = this.#sorted();
    const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, this.#mapBytes + 2 * RECENT_BYTES);
    writer.list(recent, (value) => writer.bytes(unpack(value)));
    writer.list(entries, ([key, value]) => {
      writer.text(key);
      writer.bytes(Buffer.from(value, 'latin1'));
    });
    return writer.written();
  }

  restore(snapshot: Uint8Array): void {
    const reader = new AbiReader(snapshot, false);
    const recent = reader.list(() => pack(reader.bytes()));
    const map = new Map(reader.list(() => [reader.text(), pack(reader.bytes())] as const));
    reader.end();
    this.recentValues.set(recent);
    this.#setMap(map);
  }

  entries(): readonly KeyedValues[] {
    return [...this.eachEntry()];
  }

  /** Yields the entries in key order, copying one value at a time. */
  *eachEntry(): Generator<KeyedValues> {
    for (const [key, value] of this.#sorted()) yield { key, values: [unpack(value)] };
  }

  /** Replaces the state. If a key has several values, the last one is kept. */
  load(entries: readonly KeyedValues[]): void {
    this.recentValues.set([]);
    this.#setMap(
      new Map(entries.flatMap(({ key, values }) => values.slice(-1).map((value) => [key, pack(value)] as const))),
    );
  }

  /** Frees the map after the state has moved to disk. */
  clear(): void {
    this.#setMap(new Map());
  }

  #setMap(map: Map<string, Packed>): void {
    this.#map = map;
    this.#mapBytes = map.entries().reduce((sum, [key, value]) => sum + sizeOf(key, value), 0);
  }

  #growth({ key, value }: KeyWrite): number {
    return sizeOf(key, value) - sizeOf(key, this.#map.get(key));
  }

  #perform({ key, value, expected }: KeyWrite, command: Packed): Uint8Array | null {
    if (expected !== undefined && (this.#map.get(key) ?? null) !== (expected && pack(expected))) return UNCHANGED;
    this.#mapBytes += this.#growth({ key, value });
    if (value === null) this.#map.delete(key);
    // The value is the end of the command. A string slice keeps the whole command alive, so copy it if that includes a
    // possibly large expected value.
    else this.#map.set(key, expected === undefined ? command.slice(command.length - value.length) : pack(value));
    return expected === undefined ? null : CHANGED;
  }

  /** Returns the entries in key order, so that equal states have equal snapshots. */
  #sorted(): [string, Packed][] {
    return [...this.#map].sort(([a], [b]) => (a < b ? -1 : 1));
  }
}

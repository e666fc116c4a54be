import { AbiReader, AbiWriter, type KeyedValues } from '@hypersync/interface';
import { decodeWrite, type KeyWrite } from '@hypersync/network';
import type { StateMachine } from './state-machine.ts';

/** Number of recent values to keep in order. This limit does not apply to the map, which keeps all keys. */
const RECENT = 256;
/** Limit on the total size of the recent values, which are part of every snapshot. */
const RECENT_BYTES = 1024 * 1024;

/** Upper bound on the bytes that the lengths of a key and a value take in a snapshot. */
const LENGTHS = 16;

/** The results of a conditional write (one with `expected`). */
export const CHANGED = Uint8Array.of(1);
export const UNCHANGED = Uint8Array.of(0);

/**
 * Bytes stored as a Latin-1 string. A view would keep its whole buffer alive, and a separate buffer costs 200 bytes
 * more.
 */
type Packed = string;

const pack = ({ buffer, byteOffset, length }: Uint8Array): Packed =>
  Buffer.from(buffer, byteOffset, length).toString('latin1');
const unpack = (packed: Packed): Uint8Array => new Uint8Array(Buffer.from(packed, 'latin1'));

/** Upper bound on an entry's size in a snapshot; 0 if there is no value. */
const sizeOf = (key: string, value: { readonly length: number } | null | undefined): number =>
  value == null ? 0 : 3 * key.length + value.length + LENGTHS;

/** The built-in state machine: a key-value map, and a list of the most recently decided values. */
export class KeyValue implements StateMachine {
  readonly borrows = true;
  #recent: Packed[] = [];
  #recentBytes = 0;
  #map = new Map<string, Packed>();
  #mapBytes = 0;

  /** The recent values, oldest first: at least the last 256, or as many as fit into 1 MiB. */
  get recent(): readonly Uint8Array[] {
    return this.#recent.map(unpack);
  }

  apply(value: Uint8Array): Uint8Array | null {
    const packed = pack(value);
    this.#recent.push(packed);
    this.#recentBytes += value.length;
    if (this.#recent.length > 2 * RECENT || this.#recentBytes > 2 * RECENT_BYTES) this.#setRecent(latest(this.#recent));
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
    const [recent, entries] = [latest(this.#recent), this.#sorted()];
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
    this.#setRecent(recent);
    this.#setMap(map);
  }

  entries(): readonly KeyedValues[] {
    return this.#sorted().map(([key, value]) => ({ key, values: [unpack(value)] }));
  }

  /** Replaces the state. If a key has several values, the last one is kept. */
  load(entries: readonly KeyedValues[]): void {
    this.#setRecent([]);
    this.#setMap(
      new Map(entries.flatMap(({ key, values }) => values.slice(-1).map((value) => [key, pack(value)] as const))),
    );
  }

  #setMap(map: Map<string, Packed>): void {
    this.#map = map;
    this.#mapBytes = map.entries().reduce((sum, [key, value]) => sum + sizeOf(key, value), 0);
  }

  #growth({ key, value }: KeyWrite): number {
    return sizeOf(key, value) - sizeOf(key, this.#map.get(key));
  }

  #setRecent(recent: Packed[]): void {
    this.#recent = recent;
    this.#recentBytes = recent.reduce((sum, { length }) => sum + length, 0);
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

function latest(values: readonly Packed[]): Packed[] {
  let bytes = 0;
  let first = values.length;
  while (first > 0 && values.length - first < RECENT) {
    bytes += values[first - 1]!.length;
    if (bytes > RECENT_BYTES) break;
    first--;
  }
  return values.slice(first);
}

import { ByteWriter } from './codec.ts';

/** Data that `StateWriter` can encode canonically. Maps, sets and objects are unordered; arrays are ordered. */
export type PlainData =
  | null
  | undefined
  | boolean
  | number
  | string
  | Uint8Array
  | readonly PlainData[]
  | ReadonlyMap<string | number, PlainData>
  | ReadonlySet<string | number>
  | { readonly [key: string]: PlainData };

/** The byte that precedes each value in `StateWriter.data`. Recorded fingerprints depend on these numbers. */
const TAG = {
  undefined: 0,
  false: 1,
  true: 2,
  varint: 3,
  double: 4,
  string: 5,
  null: 6,
  bytes: 7,
  array: 8,
  map: 9,
  set: 10,
  object: 11,
} as const;

/**
 * Encodes a mechanism's state for `fingerprint()`. Equal states give equal bytes, regardless of the insertion order of
 * maps and sets.
 */
export class StateWriter extends ByteWriter {
  /** Writes any plain data, with type tags. Object property names are part of the encoding. */
  data(value: PlainData): this {
    if (value === undefined) return this.u8(TAG.undefined);
    if (value === null) return this.u8(TAG.null);
    if (typeof value === 'boolean') return this.u8(value ? TAG.true : TAG.false);
    if (typeof value === 'string') return this.u8(TAG.string).string(value);
    if (typeof value === 'number') {
      const whole = Number.isSafeInteger(value) && value >= 0 && !Object.is(value, -0);
      return whole ? this.u8(TAG.varint).varint(value) : this.u8(TAG.double).f64(value);
    }
    return this.#structure(value);
  }

  #structure(value: Exclude<PlainData, null | undefined | boolean | number | string>): this {
    if (value instanceof Uint8Array) return this.u8(TAG.bytes).bytes(value);
    if (Array.isArray(value))
      return this.u8(TAG.array).list(value as readonly PlainData[], (writer, item) => writer.data(item));
    if (value instanceof Map)
      return this.u8(TAG.map).map(value as Map<string | number, PlainData>, (writer, item) => writer.data(item));
    if (value instanceof Set) return this.u8(TAG.set).set(value as Set<string | number>);
    return this.u8(TAG.object).map(new Map(Object.entries(value as Record<string, PlainData>)), (writer, item) =>
      writer.data(item),
    );
  }

  /** Writes a map's entries in key order. */
  map<K extends string | number, V>(entries: ReadonlyMap<K, V>, write: (writer: this, value: V) => void): this {
    return this.list([...entries.keys()].sort(compareKeys), (writer, key) => {
      writer.data(key);
      write(writer, entries.get(key)!);
    });
  }

  set(members: ReadonlySet<string | number>): this {
    return this.list([...members].sort(compareKeys), (writer, member) => void writer.data(member));
  }

  /** Returns the SHA-256 of the bytes written and empties the writer. */
  digest(): Uint8Array {
    return this.hash();
  }
}

/** Orders numbers before strings, independently of the locale. */
function compareKeys(a: string | number, b: string | number): number {
  if (typeof a !== typeof b) return typeof a === 'number' ? -1 : 1;
  return a < b ? -1 : a > b ? 1 : 0;
}

import { ByteReader, ByteWriter, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import type { KeyedValues } from '@hypersync/interface';
import { VALUE_BYTES, type CausalEvent } from './event.ts';

/** One of the concurrent values of a key, identified by the dot (author, counter) of the put that wrote it. */
export interface Sibling {
  readonly author: number;
  readonly counter: number;
  readonly value: Uint8Array;
}

/**
 * Limit on the size of the store. It is not a setting, because a member with the first version of this plugin would
 * refuse an epoch whose configuration had one.
 */
export const MAX_STATE_BYTES = 128 * 1024 * 1024;
/** About the memory that a sibling takes beyond its bytes. */
const SIBLING_OVERHEAD = 512;

const sizeOf = (key: string, siblings: readonly Pick<Sibling, 'value'>[]): number =>
  siblings.reduce((sum, { value }) => sum + key.length + value.length + SIBLING_OVERHEAD, 0);

/** Whether a store with these entries stays within its limit. */
export function fits(entries: readonly KeyedValues[]): boolean {
  const bytes = entries.reduce(
    (sum, { key, values }) =>
      sum +
      sizeOf(
        key,
        values.map((value) => ({ value })),
      ),
    0,
  );
  return bytes <= MAX_STATE_BYTES;
}

/**
 * A key-value store with dotted version vectors (Preguica et al. 2010). A put replaces exactly the siblings whose dots
 * are in its context, and adds its own value. With a plain vector per key, two clients that write through one node
 * would overwrite each other's values or create false siblings.
 */
export class DottedStore {
  #siblings = new Map<string, readonly Sibling[]>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    return this.#siblings.size;
  }

  /** Returns the siblings of a key, sorted by dot, so that replicas with the same events return the same list. */
  read(key: string): readonly Sibling[] {
    return this.#siblings.get(key) ?? [];
  }

  /** Applies a put and returns the key's new siblings. Puts must be applied in causal order. */
  apply(event: CausalEvent): readonly Sibling[] {
    const { author, counter, value, context } = event;
    const kept = this.read(event.key).filter((old) => old.counter > context[old.author]!);
    const siblings = [...kept, { author, counter, value }].sort(byDot);
    this.restore(event.key, siblings);
    return siblings;
  }

  /** Returns the number of siblings of `key` that a put with this context would not replace. */
  survivors(key: string, context: Vector): number {
    return this.read(key).filter((old) => old.counter > context[old.author]!).length;
  }

  /** Whether a put with this context would grow the store beyond its limit. */
  outgrows(key: string, value: Uint8Array, context: Vector): boolean {
    const replaced = this.read(key).filter((old) => old.counter <= context[old.author]!);
    const growth = sizeOf(key, [{ value }]) - sizeOf(key, replaced);
    return growth > 0 && this.#bytes + growth > MAX_STATE_BYTES;
  }

  /** Replaces the siblings of a key, for example with those in the durable state. */
  restore(key: string, siblings: readonly Sibling[]): void {
    this.#bytes += sizeOf(key, siblings) - sizeOf(key, this.read(key));
    this.#siblings.set(key, siblings);
  }

  /** Returns all entries, sorted by key in UTF-16 order. */
  entries(): readonly (readonly [string, readonly Sibling[]])[] {
    return [...this.#siblings].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  clone(): DottedStore {
    const copy = new DottedStore();
    copy.#siblings = new Map(this.#siblings);
    copy.#bytes = this.#bytes;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#siblings, (writer, siblings) => writer.list(siblings, writeSibling));
  }
}

function byDot(a: Sibling, b: Sibling): number {
  return a.author - b.author || a.counter - b.counter;
}

function writeSibling(writer: ByteWriter, sibling: Sibling): void {
  writer.varint(sibling.author).varint(sibling.counter).bytes(sibling.value);
}

export function encodeSiblings(siblings: readonly Sibling[]): Uint8Array {
  return new ByteWriter().list(siblings, writeSibling).finish();
}

/** Decodes the output of `encodeSiblings`. Returns null if the bytes are malformed. */
export function decodeSiblings(bytes: Uint8Array, members: number): readonly Sibling[] | null {
  const reader = new ByteReader(bytes);
  const siblings = reader.list(0xffff_ffff, () => ({
    author: reader.varint(members - 1),
    counter: reader.varint(),
    value: reader.bytes(VALUE_BYTES),
  }));
  return reader.done() ? siblings : null;
}

import { Checksum, ByteReader, ByteWriter, SortedKeys, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import type { KeyedValues, TypedValue } from '@hypersync/interface';
import { DELETES, hasFlag, KEEPS_INHERITED, VALUE_BYTES, type CausalEvent } from './event.ts';

/** One of the concurrent values of a key, identified by the dot (author, counter) of the put that wrote it. */
export interface Sibling {
  readonly author: number;
  readonly counter: number;
  readonly value: Uint8Array;
  /** With signatures, what a peer needs to verify the value in a snapshot. */
  readonly attestation?: Uint8Array;
}

export interface KeyedSibling {
  readonly key: string;
  readonly sibling: Sibling;
}

/** All siblings of a store that had delivered `vector`. Those that the receiver has seen may lack their values. */
export interface Snapshot {
  readonly vector: Vector;
  readonly siblings: ReadonlyMap<string, readonly Sibling[]>;
}

type Dot = Pick<Sibling, 'author' | 'counter'>;

/** The counter of the values inherited from a sealed epoch. No event has it, and every vector covers it. */
export const INHERITED_COUNTER = 0;

const NOTHING = new Uint8Array(0);
const ATTESTATION_BYTES = 65_536;

/**
 * Limit on the size of the store. It is not a setting, because a member with the first version of this plugin would
 * refuse an epoch whose configuration had one.
 */
export const MAX_STATE_BYTES = 128 * 1024 * 1024;
/** About the memory that a sibling takes beyond its bytes. */
const SIBLING_OVERHEAD = 512;

/** Returns what siblings count toward the limit. */
export const sizeOf = (key: string, siblings: readonly Pick<Sibling, 'value'>[]): number =>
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
  #keys = new SortedKeys();
  #bytes = 0;

  get keys(): Pick<SortedKeys, 'from'> {
    return this.#keys;
  }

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

  values(key: string): readonly TypedValue[] {
    return this.read(key).map(({ value }) => ({ value }));
  }

  /** Applies an event and returns the key's new siblings. Events must be applied in causal order. */
  apply(event: CausalEvent): readonly Sibling[] {
    const { author, counter, value } = event;
    const kept = this.survivors(event.key, event);
    const siblings = hasFlag(event, DELETES) ? kept : [...kept, { author, counter, value }].toSorted(byDot);
    this.restore(event.key, siblings);
    return siblings;
  }

  /** Returns the siblings of `key` that an event does not replace. */
  survivors(key: string, event: Pick<CausalEvent, 'context' | 'flags'>): readonly Sibling[] {
    const keepsInherited = hasFlag(event, KEEPS_INHERITED);
    return this.read(key).filter((old) =>
      old.counter === INHERITED_COUNTER ? keepsInherited : !isCovered(old, event.context),
    );
  }

  /** Whether growing by this many bytes would exceed the limit. */
  outgrows(growth: number): boolean {
    return growth > 0 && this.#bytes + growth > MAX_STATE_BYTES;
  }

  /** Attaches an attestation to the sibling that an event wrote, if it still exists. */
  attest(event: CausalEvent, attestation: Uint8Array): void {
    const siblings = this.read(event.key).map((old) => (sameDot(old, event) ? { ...old, attestation } : old));
    this.restore(event.key, siblings);
  }

  /**
   * Merges one key of another store, and returns its siblings if they changed. A sibling that one side has seen and no
   * longer holds was replaced or deleted, so no tombstones are needed.
   * @param delivered This store's vector, or null if it lacks even the values from before the lineage.
   */
  merge(key: string, { vector, siblings }: Snapshot, delivered: Vector | null): readonly Sibling[] | null {
    const ours = this.read(key);
    const theirs = siblings.get(key) ?? [];
    const kept = ours.filter((own) => !isCovered(own, vector) || theirs.some((other) => sameDot(own, other)));
    const added = theirs.filter((other) => delivered === null || !isCovered(other, delivered));
    if (kept.length === ours.length && added.length === 0) return null;
    const merged = [...kept, ...added].toSorted(byDot);
    this.restore(key, merged);
    return merged;
  }

  /** Returns all siblings in the order of a scan. */
  items(): readonly KeyedSibling[] {
    const items: KeyedSibling[] = [];
    for (const key of this.#keys.from('')) for (const sibling of this.read(key)) items.push({ key, sibling });
    return items;
  }

  digest(): string {
    const checksum = new Checksum();
    for (const key of this.#keys.from('')) {
      for (const { author, counter, value } of this.read(key)) {
        checksum.add(new ByteWriter().string(key).varint(author).varint(counter).varint(value.length).finish());
        checksum.add(value);
      }
    }
    return checksum.hex;
  }

  /** Replaces the siblings of a key, for example with those in the durable state. */
  restore(key: string, siblings: readonly Sibling[]): void {
    const before = this.read(key);
    this.#bytes += sizeOf(key, siblings) - sizeOf(key, before);
    if (siblings.length === 0) {
      this.#siblings.delete(key);
      this.#keys.delete(key);
      return;
    }
    this.#siblings.set(key, siblings);
    if (before.length === 0) this.#keys.add(key);
  }

  /** Returns all entries, sorted by key in UTF-16 order. */
  entries(): readonly (readonly [string, readonly Sibling[]])[] {
    return [...this.#siblings].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  clone(): DottedStore {
    const copy = new DottedStore();
    copy.#siblings = new Map(this.#siblings);
    copy.#keys = this.#keys.clone();
    copy.#bytes = this.#bytes;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#siblings, (writer, siblings) => writer.bytes(encodeSiblings(siblings)));
  }
}

function isCovered({ author, counter }: Dot, vector: Vector): boolean {
  return counter <= vector[author]!;
}

export function sameDot(a: Dot, b: Dot): boolean {
  return a.author === b.author && a.counter === b.counter;
}

function byDot(a: Sibling, b: Sibling): number {
  return a.author - b.author || a.counter - b.counter;
}

export function writeSibling(writer: ByteWriter, sibling: Sibling): void {
  writer.varint(sibling.author).varint(sibling.counter).bytes(sibling.value);
}

export function readSibling(reader: ByteReader, members: number): Sibling {
  return { author: reader.varint(members - 1), counter: reader.varint(), value: reader.bytes(VALUE_BYTES) };
}

export function writeAttestation(writer: ByteWriter, sibling: Sibling): void {
  writer.bytes(sibling.attestation ?? NOTHING);
}

export function readAttestation(reader: ByteReader, sibling: Sibling): Sibling {
  const attestation = reader.bytes(ATTESTATION_BYTES);
  return attestation.length === 0 ? sibling : { ...sibling, attestation };
}

/** Encodes the siblings, followed by their attestations if they have any. */
export function encodeSiblings(siblings: readonly Sibling[]): Uint8Array {
  const writer = new ByteWriter(sizeOf('', siblings)).list(siblings, writeSibling);
  if (siblings.some(({ attestation }) => attestation !== undefined)) {
    for (const sibling of siblings) writeAttestation(writer, sibling);
  }
  return writer.finish();
}

/** Decodes the output of `encodeSiblings`. Returns null if the bytes are malformed. */
export function decodeSiblings(bytes: Uint8Array, members: number): readonly Sibling[] | null {
  const reader = new ByteReader(bytes);
  const plain = reader.list(0xffff_ffff, () => readSibling(reader, members));
  const siblings = reader.remaining === 0 ? plain : plain.map((sibling) => readAttestation(reader, sibling));
  return reader.done() ? siblings : null;
}

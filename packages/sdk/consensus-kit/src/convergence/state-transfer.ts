import { LIMITS } from '@hypersync/base';
import type { DurableImage, Heritage, KeyedValues, MechanismInit } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '../codec.ts';
import { encodeUtf8 } from '../utf8.ts';

/** Maximum size of a key, in UTF-8 bytes. */
export const KEY_BYTES = LIMITS.keyBytes;

/**
 * Returns the reason to reject a key, or null if it is valid. Mechanisms with keyed state share this rule, so that each
 * can import the state of any other.
 */
export function validateKey(key: string): 'invalid' | 'too-large' | null {
  if (!key.isWellFormed()) return 'invalid'; // some storage cannot represent lone surrogates
  // A UTF-16 code unit encodes to at most three bytes, so short keys need not be encoded.
  return 3 * key.length > KEY_BYTES && encodeUtf8(key).length > KEY_BYTES ? 'too-large' : null;
}

/** Describes how a mechanism exports and imports its state `H` at an epoch boundary. */
export interface StateFormat<H> {
  /**
   * Identifies the mechanism and format. It prefixes the encoded state, so that a state in another format is rejected.
   */
  readonly label: string;
  write(writer: ByteWriter, held: H): void;
  /** Decodes a state. Must fail the reader on any input that `write` could not have produced. */
  read(reader: ByteReader): H;
  /** Lists the values of each key, once per key and in any order. */
  entries(held: H): readonly KeyedValues[];
  /**
   * Builds a state from another mechanism's entries, which are sorted by key and have at least one value each. Returns
   * null if they exceed this mechanism's limits.
   */
  adopt(entries: readonly KeyedValues[], init: MechanismInit): H | null;
  /** Builds the durable image with which a member starts the next epoch. */
  image(held: H, init: MechanismInit): DurableImage;
}

/** Encodes a state for `Sealed.state`, in the form that the hooks from `stateTransferHooks` read. */
export function encodeFinalState<H>(format: StateFormat<H>, held: H): Uint8Array {
  const writer = new ByteWriter(1024).string(format.label);
  format.write(writer, held);
  return writer.finish();
}

/** Builds a plugin's state export and import hooks (`Heritage`) from a state format. */
export function stateTransferHooks<H>(format: StateFormat<H>): Heritage {
  const read = (state: Uint8Array): H | null => {
    const reader = new ByteReader(state);
    if (reader.string(format.label.length) !== format.label) return null;
    const held = format.read(reader);
    return reader.done() ? held : null;
  };
  return {
    entries(state) {
      const held = read(state);
      return held === null ? null : format.entries(held).toSorted(byKey);
    },
    image(inheritance, init) {
      if (inheritance.kind === 'own') {
        const held = read(inheritance.state);
        return held === null ? null : format.image(held, init);
      }
      const entries = importable(inheritance.entries);
      const held = entries === null ? null : format.adopt(entries, init);
      return held === null ? null : format.image(held, init);
    },
  };
}

/**
 * Sorts entries and drops those without values. Returns null if a key is duplicated or invalid, or a value is too
 * large.
 */
function importable(entries: readonly KeyedValues[]): readonly KeyedValues[] | null {
  const held = entries.filter(({ values }) => values.length > 0).toSorted(byKey);
  const isFine = ({ key, values }: KeyedValues, i: number): boolean =>
    key !== held[i - 1]?.key &&
    validateKey(key) === null &&
    values.every((value) => value.length <= LIMITS.proposalBytes);
  return held.every(isFine) ? held : null;
}

function byKey(a: KeyedValues, b: KeyedValues): number {
  return a.key < b.key ? -1 : a.key > b.key ? 1 : 0;
}

/** Encodes entries. They must be sorted by key and have at least one value each. */
export function writeEntries(writer: ByteWriter, entries: readonly KeyedValues[]): void {
  writer.list(entries, (inner, { key, values }) => {
    inner.string(key).list(values, (each, value) => each.bytes(value));
  });
}

/** Decodes entries from `writeEntries`. Unsorted keys or keys without values fail the reader. */
export function readEntries(reader: ByteReader): readonly KeyedValues[] {
  const most = reader.remaining; // each item takes at least one byte
  const entries = reader.list(most, () => ({
    key: reader.string(KEY_BYTES),
    values: reader.list(most, () => reader.bytes(LIMITS.proposalBytes)),
  }));
  if (!entries.every(({ key, values }, i) => values.length > 0 && (i === 0 || entries[i - 1]!.key < key)))
    reader.fail();
  return entries;
}

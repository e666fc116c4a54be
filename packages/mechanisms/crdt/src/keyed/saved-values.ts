import { ByteReader, decodeUtf8 } from '@hypersync/consensus-kit';
import type { StateEntry, TypedValue } from '@hypersync/interface';
import { checkKey, MAX_SIBLINGS } from '../admission.ts';
import { COUNTERS, FIELD_BYTES, LWW_REGISTER, MAX_DEPTH, MV_REGISTER, TAGS, TEXT, TYPES } from '../address.ts';
import type { Address, LeafTag, TypeTag } from '../address.ts';
import { Refusal, type Edit, type Insertion } from '../edit.ts';
import { PAYLOAD_BYTES, type NewEntry } from '../entry.ts';
import { COLLECTION_BYTES, contentFootprint, entryFootprint, runFootprint, SEQUENCE_BYTES } from '../footprint.ts';
import { isEntry, type ObjectNode } from '../object-tree.ts';
import { pack, type Packed } from '../packed.ts';
import type { ReplicaState } from '../replica-state.ts';
import { readContent, type Content } from '../sequence/content.ts';
import { dotsIn } from '../types/collections.ts';
import { firstShare, importedShare } from '../types/counter.ts';
import type { Author } from '../types/plan.ts';
import { nextStamp, registerPayload } from '../types/registers.ts';
import { planImportRecords, type ImportedKey } from './import-records.ts';

/** Merged partitions can hold more siblings than one member accepts. */
const MAX_SAVED_SIBLINGS = 64 * MAX_SIBLINGS;

/**
 * Plans the replacement of keys with saved values, as one edit.
 * @param room The bytes by which the state may grow.
 */
export function planImport(
  state: ReplicaState,
  saved: readonly StateEntry[],
  author: Author,
  room: number,
): Edit | Refusal {
  const byKey = new Map(saved.map(({ key, values }) => [key, values]));
  const replaced = [...byKey.keys()].flatMap((key) => state.node(key) ?? []);
  const freed = replaced.reduce((sum, node) => sum + nodeFootprint(node), 0);
  const builder = new ObjectBuilder(state, author, room + freed);
  for (const [key, values] of byKey) {
    const refusal = checkKey(key) ?? builder.addKey(key, values);
    if (refusal !== null) return refusal;
  }
  const remove = replaced.flatMap((node) => dotsIn(node));
  const records = author.resetsCounters ? planImportRecords(state, builder.keys, remove, author) : [];
  return { entries: [...records, ...builder.entries], insertions: builder.insertions, remove };
}

function sequenceFootprint(address: Address, contents: readonly Content[]): number {
  return contents.reduce((sum, content) => sum + runFootprint(address) + contentFootprint(content), SEQUENCE_BYTES);
}

function nodeFootprint(node: ObjectNode): number {
  let bytes = 0;
  for (const type of node.types()) {
    if (TYPES[type] === 'or-map' || TYPES[type] === 'or-set') bytes += COLLECTION_BYTES;
    if (TYPES[type] === 'or-map') {
      for (const [, child] of node.fields()) bytes += nodeFootprint(child);
      continue;
    }
    for (const part of node.everything([type])) {
      bytes += isEntry(part) ? entryFootprint(part) : sequenceFootprint(part.address, part.contents());
    }
  }
  return bytes;
}

/** Turns saved values into entries and insertions. It stops reading when they exceed its room. */
class ObjectBuilder {
  readonly entries: NewEntry[] = [];
  readonly insertions: Insertion[] = [];
  readonly keys: ImportedKey[] = [];
  readonly #state: ReplicaState;
  readonly #author: Author;
  #room: number;

  constructor(state: ReplicaState, author: Author, room: number) {
    this.#state = state;
    this.#author = author;
    this.#room = room;
  }

  addKey(name: string, values: readonly TypedValue[]): Refusal | null {
    const firstEntry = this.entries.length;
    const firstInsertion = this.insertions.length;
    const known = values.map(({ type }) => TAGS.find((tag) => TYPES[tag] === type));
    // Several plain values are another mechanism's siblings.
    const plain = known.filter((tag) => tag === undefined).length > 1 ? MV_REGISTER : LWW_REGISTER;
    const tags = known.map((tag) => tag ?? plain);
    for (const [i, value] of values.entries()) {
      const tag = tags[i]!;
      if ((tag === LWW_REGISTER || tag === MV_REGISTER) && value.value.length > PAYLOAD_BYTES) {
        return new Refusal('too-large', `A value of the key "${name}" exceeds ${PAYLOAD_BYTES} bytes.`);
      }
      const isAllowed = tag === MV_REGISTER ? i < MAX_SAVED_SIBLINGS : tags.indexOf(tag) === i;
      const isValid = isAllowed && this.#addValue(name, tag, value);
      if (this.#room < 0) return new Refusal('full');
      if (!isValid) return new Refusal('invalid', `The saved ${TYPES[tag]} of the key "${name}" is malformed.`);
    }
    const elements = this.insertions.slice(firstInsertion).reduce((sum, { content }) => sum + content.length, 0);
    this.keys.push({ key: name, entries: this.entries.length - firstEntry, elements });
    return null;
  }

  #addValue(name: string, tag: TypeTag, { value, saved }: TypedValue): boolean {
    const address: Address = { name, path: [], type: tag as LeafTag };
    if (tag === LWW_REGISTER || tag === MV_REGISTER) {
      this.#addRegister(address, value);
    } else if (tag === TEXT) {
      const text = decodeUtf8(value);
      if (text === null) return false;
      this.#addSequence(address, text);
    } else if (COUNTERS.includes(tag)) {
      const text = decodeUtf8(value) ?? '';
      const pattern = TYPES[tag] === 'g-counter' ? /^\d+$/ : /^-?\d+$/;
      if (!pattern.test(text) || !Number.isSafeInteger(Number(text))) return false;
      this.#addCounter(address, Number(text));
    } else {
      if (saved?.[0] !== tag) return false;
      const reader = new ByteReader(saved);
      this.#readObject(reader, name, [], reader.u8() as TypeTag);
      return reader.done();
    }
    return true;
  }

  #readObject(reader: ByteReader, name: string, path: readonly string[], tag: TypeTag): void {
    const address: Address = { name, path, type: tag as LeafTag };
    switch (TYPES[tag]) {
      case 'pn-counter':
        return this.#addCounter(address, (reader.bool() ? -1 : 1) * reader.varint());
      case 'g-counter':
        return this.#addCounter(address, reader.varint());
      case 'lww-register':
      case 'mv-register': {
        const values = reader.list(tag === LWW_REGISTER ? 1 : MAX_SAVED_SIBLINGS, () => reader.bytes(PAYLOAD_BYTES));
        for (const value of values) this.#addRegister(address, value);
        return;
      }
      case 'text':
      case 'list':
        return this.#addSequence(address, readContent(reader, tag === TEXT));
      case 'or-set':
        return this.#readCollection(reader, (element) => this.#addEntry(address, '', element));
      case 'or-map':
        if (path.length >= MAX_DEPTH) return reader.fail();
        return this.#readCollection(reader, (field) => this.#readField(reader, name, path.concat(field)));
    }
  }

  /** Reads the elements of a set or the fields of a map, which must be in ascending order. */
  #readCollection(reader: ByteReader, readItem: (name: string) => void): void {
    this.#room -= COLLECTION_BYTES;
    let previous: string | null = null;
    for (let left = reader.varint(); left > 0 && reader.ok; left--) {
      const name = reader.string(FIELD_BYTES);
      if (this.#room < 0 || (previous !== null && name <= previous)) return reader.fail();
      readItem(name);
      previous = name;
    }
  }

  #readField(reader: ByteReader, name: string, path: readonly string[]): void {
    let previous = 0;
    for (let left = reader.varint(TAGS.length); left > 0; left--) {
      const tag = reader.u8() as TypeTag;
      if (tag <= previous || !TAGS.includes(tag)) return reader.fail();
      this.#readObject(reader, name, path, tag);
      previous = tag;
    }
  }

  #addCounter(address: Address, total: number): void {
    this.#addEntry(address, this.#author.resetsCounters ? importedShare(total) : firstShare(total));
  }

  #addRegister(address: Address, value: Uint8Array): void {
    if (address.type === MV_REGISTER) return this.#addEntry(address, pack(value));
    const replaced = this.#state.node(address.name, address.path)?.entries(LWW_REGISTER) ?? [];
    this.#addEntry(address, registerPayload(nextStamp(replaced, this.#author.wall), value));
  }

  #addEntry({ name, path, type }: Address, payload: Packed, field = ''): void {
    const entry = { name, path, type, field, payload };
    this.entries.push(entry);
    this.#room -= entryFootprint(entry);
  }

  #addSequence(address: Address, content: Content): void {
    if (content.length === 0) return;
    this.insertions.push({ address, point: { parent: null, left: false }, content });
    this.#room -= sequenceFootprint(address, [content]);
  }
}

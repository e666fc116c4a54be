/**
 * @file Decides between concurrent imports of a key. An import leaves records: hidden entries with its timestamp and
 * the dots that it gave each key. A member that has several records of a key removes the dots of all but the latest.
 *
 * Payload: timestamp, counter of the first entry, counter of the first sequence element, list of `ImportedKey`.
 */
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { MV_REGISTER, NAME_BYTES, TOP_LEVEL } from '../address.ts';
import { compareDots, normalised, type DotRange } from '../dots.ts';
import { IMPORT_FIELD, type Entry, type NewEntry } from '../entry.ts';
import { pack, unpack } from '../packed.ts';
import type { ReplicaState } from '../replica-state.ts';
import { planResets } from '../types/corrections.ts';
import type { Author } from '../types/plan.ts';
import { readStamp } from '../types/registers.ts';

/** This many of the longest keys fit the payload of an entry. */
const KEYS_PER_RECORD = 2_048;

/** A key with the numbers of its entries and sequence elements. */
export interface ImportedKey {
  readonly key: string;
  readonly entries: number;
  readonly elements: number;
}

/**
 * Returns the records of the author's next edit. Its dots must go, in this order, to the records, the entries of the
 * keys, the resets that `Replica.commit` appends, and the sequence elements.
 * @param remove The dots that the edit removes.
 */
export function planImportRecords(
  state: ReplicaState,
  keys: readonly ImportedKey[],
  remove: readonly DotRange[],
  author: Author,
): NewEntry[] {
  // An import must outrank all that it has seen, however wrong their clocks were.
  const stamp = state.importRecords().reduce((least, record) => Math.max(least, readStamp(record) + 1), author.wall);
  let nextEntry = state.vector[author.self]! + 1 + Math.ceil(keys.length / KEYS_PER_RECORD);
  const resets = planResets(state, remove, author.self);
  let nextElement = keys.reduce((sum, { entries }) => sum + entries, nextEntry) + resets.length;
  const records: NewEntry[] = [];
  for (let offset = 0; offset < keys.length; offset += KEYS_PER_RECORD) {
    const batch = keys.slice(offset, offset + KEYS_PER_RECORD);
    const writer = new ByteWriter().varint(stamp).varint(nextEntry).varint(nextElement).varint(batch.length);
    for (const { key, entries, elements } of batch) {
      writer.string(key).varint(entries).varint(elements);
      nextEntry += entries;
      nextElement += elements;
    }
    records.push({ type: MV_REGISTER, name: '', path: TOP_LEVEL, field: IMPORT_FIELD, payload: pack(writer.finish()) });
  }
  return records;
}

/** Returns the live dots of the imports that lose. For each key, the latest import that has the key wins. */
export function supersededDots(state: ReplicaState, records: readonly Entry[]): DotRange[] {
  // One writer's imports are not concurrent: each has already removed what it replaced.
  if (records.every(({ author }) => author === records[0]!.author)) return [];
  const latestFirst = records.toSorted((a, b) => readStamp(b) - readStamp(a) || compareDots(b, a));
  const taken = new Set<string>();
  const superseded: DotRange[] = [];
  for (const record of latestFirst) {
    for (const [key, dots] of dotsByKey(record)) {
      if (taken.has(key)) superseded.push(...dots);
      else taken.add(key);
    }
  }
  return state.aliveWithin(normalised(superseded) ?? []);
}

/** Decodes a record. A malformed one has no keys. */
function dotsByKey({ author, payload }: Entry): (readonly [string, DotRange[]])[] {
  const reader = new ByteReader(unpack(payload));
  reader.varint(); // the timestamp
  let nextEntry = reader.varint();
  let nextElement = reader.varint();
  const keys = reader.list(KEYS_PER_RECORD, (): [string, DotRange[]] => {
    const key = reader.string(NAME_BYTES);
    const entries = { author, counter: nextEntry, length: reader.varint() };
    const elements = { author, counter: nextElement, length: reader.varint() };
    nextEntry += entries.length;
    nextElement += elements.length;
    return [key, [entries, elements].filter(({ length }) => length > 0)];
  });
  return reader.done() ? keys : [];
}

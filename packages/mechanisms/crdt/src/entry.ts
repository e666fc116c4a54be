import { ByteReader, type ByteWriter } from '@hypersync/consensus-kit';
import { LIMITS } from '@hypersync/base';
import { readDot, writeDot, type Dot } from './dots.ts';
import { packCopy, unpack, type Packed } from './packed.ts';
import {
  COUNTERS,
  FIELD_BYTES,
  MV_REGISTER,
  readAddress,
  TYPES,
  writeAddress,
  type LeafTag,
  type Address,
} from './address.ts';

export const PAYLOAD_BYTES = LIMITS.proposalBytes;
/** Space for the timestamp in the payload of a last-writer-wins register. */
const STAMP_BYTES = 8;

/**
 * One live dot of a counter, register or set. A dot's object and payload are immutable, so a join never has to merge
 * payloads. `field` is the element for a set, the owner of the share for a counter's reset, `IMPORT_FIELD` for the
 * record of an import, and otherwise empty.
 */
export interface Entry extends Dot, NewEntry {}

/** An entry that has no dot yet. */
export interface NewEntry extends Address {
  readonly field: string;
  readonly payload: Packed;
}

/** Whether the entry records the removal of a counter's share (see `types/counter.ts`). It is no value itself. */
export function isReset({ type, field }: NewEntry): boolean {
  return field !== '' && COUNTERS.includes(type);
}

/** The `field` of an entry that records an import. */
export const IMPORT_FIELD = 'import';

/** Whether the entry records an import, as in `keyed/import-records.ts`. It belongs to no key. */
export function isImportRecord({ type, field }: NewEntry): boolean {
  return type === MV_REGISTER && field === IMPORT_FIELD;
}

export function writeEntry(writer: ByteWriter, entry: Entry): void {
  writeDot(writer, entry);
  writeAddress(writer, entry);
  writer.string(entry.field).bytes(unpack(entry.payload));
}

export function readEntry(reader: ByteReader, members: number): Entry {
  const { author, counter } = readDot(reader, members);
  const { type, name, path } = readAddress(reader);
  const field = reader.string(FIELD_BYTES);
  const payload = reader.part(PAYLOAD_BYTES + STAMP_BYTES);
  if (!isPayloadOf(type, payload)) reader.fail();
  return { author, counter, type, name, path, field, payload: packCopy(payload) };
}

/** Validates a payload on receipt, because the code that reads it later cannot reject it. */
function isPayloadOf(type: LeafTag, payload: Uint8Array): boolean {
  const reader = new ByteReader(payload);
  switch (TYPES[type]) {
    case 'pn-counter':
    case 'g-counter': {
      const plus = reader.varint();
      const minus = reader.varint();
      // The other fields of a `Share` are optional.
      if (!reader.done()) {
        reader.varint(); // origin
        reader.varint(plus); // voidPlus
        reader.varint(minus); // voidMinus
        reader.varint(); // resetAt
      }
      return reader.done() && (TYPES[type] === 'pn-counter' || minus === 0);
    }
    case 'lww-register':
      reader.varint(); // the timestamp
      return reader.ok;
    case 'or-set':
      return payload.length === 0;
    case 'mv-register':
      return true;
    case 'text':
    case 'list':
      return false; // sequences consist of runs, not entries
  }
}

/** Upper bound of the encoded size. */
export function entryBytes(entry: NewEntry): number {
  let units = entry.name.length + entry.field.length;
  for (const field of entry.path) units += 1 + field.length;
  return 40 + 3 * units + entry.payload.length;
}

import { ByteReader, ByteWriter, Checksum, fromBase64, toBase64 } from '@hypersync/consensus-kit';
import type { Epoch } from '@hypersync/interface';
import { statementOf, type Rumour } from '../rumour.ts';

const FORMAT = 1;
/** A tag covers only this many leading bytes of a rumour's value. */
const TAGGED_BYTES = 64;
/** The tag of a mark whose rumour is not available. */
export const UNKNOWN_TAG = 0;

/** The last rumour of an origin that a subscriber has read. */
export interface Mark {
  readonly counter: number;
  /** A checksum that tells the rumour from another with the same counter in a rebuilt cluster, or `UNKNOWN_TAG`. */
  readonly tag: number;
}

/** A subscriber's place in the events of all origins. */
export interface Cursor {
  /** The first epoch of the lineage. */
  readonly since: Epoch;
  /** The number of inherited events that were read. */
  readonly inherited: number;
  /** By writer. A member in another epoch of the lineage may know more or fewer writers. */
  readonly marks: readonly Mark[];
}

export const UNREAD: Mark = { counter: 0, tag: UNKNOWN_TAG };

export function markOf(rumour: Rumour): Mark {
  const statement = statementOf({ ...rumour, value: rumour.value.subarray(0, TAGGED_BYTES) });
  return { counter: rumour.counter, tag: checksumOf(statement) };
}

export function encodeCursor({ since, inherited, marks }: Cursor): string {
  const writer = new ByteWriter().u8(FORMAT).varint(since).varint(inherited);
  const body = writer.list(marks, (inner, { counter, tag }) => inner.varint(counter).varint(tag)).finish();
  return toBase64(new ByteWriter().bytes(body).varint(checksumOf(body)).finish());
}

/** Returns null if the cursor is damaged. */
export function decodeCursor(text: string): Cursor | null {
  const envelope = new ByteReader(fromBase64(text) ?? new Uint8Array(0));
  const body = envelope.bytes(text.length);
  if (envelope.varint() !== checksumOf(body) || !envelope.done()) return null;

  const reader = new ByteReader(body);
  const format = reader.u8();
  const since = reader.varint();
  const inherited = reader.varint();
  const marks = reader.list(reader.remaining, () => ({ counter: reader.varint(), tag: reader.varint() }));
  return reader.done() && format === FORMAT ? { since, inherited, marks } : null;
}

/** Returns 28 bits, which make a varint of four bytes. */
function checksumOf(bytes: Uint8Array): number {
  const checksum = new Checksum();
  checksum.add(bytes);
  return Number.parseInt(checksum.hex.slice(0, 7), 16);
}

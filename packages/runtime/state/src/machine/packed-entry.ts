/**
 * @file The format of a log entry that holds several writes, from feature version 2 on. It is proposed under session 0,
 * which no client's write has, so a client cannot pass off a value as such an entry. The value is `MARK` followed, for
 * each write, by its session, its sequence number and its length-prefixed value.
 */
import { AbiReader, type AbiWriter, type Decision } from '@hypersync/interface';

/** One write of a packed entry. */
export type PackedWrite = Pick<Decision, 'session' | 'sequence' | 'value'>;

/** The session under which packed entries are proposed. */
export const PACKED_SESSION = 0;
/** Limit on the writes in one entry, which bounds the work that a Byzantine member can cause with it. */
export const MAX_PACKED_WRITES = 1024;

const MARK = Uint8Array.of(0xfc, 0x57, 1);

/** Appends a write to an entry, and starts the entry if the writer is empty. */
export function packWrite(entry: AbiWriter, { session, sequence, value }: PackedWrite): void {
  if (entry.length === 0) entry.raw(MARK);
  entry.uint(session);
  entry.uint(sequence);
  entry.bytes(value);
}

/** Returns the writes of an entry, whose values are views of it. Returns null unless it is a valid packed entry. */
export function unpackWrites({ session, value }: Pick<Decision, 'session' | 'value'>): PackedWrite[] | null {
  if (session !== PACKED_SESSION || !MARK.every((byte, i) => value[i] === byte)) return null;
  const reader = new AbiReader(value.subarray(MARK.length), false);
  const writes: PackedWrite[] = [];
  try {
    do writes.push({ session: reader.uint(), sequence: reader.uint(), value: reader.bytes() });
    while (!reader.atEnd && writes.length < MAX_PACKED_WRITES);
  } catch {
    // The reader works on memory alone, so any error means that the entry is malformed.
    return null;
  }
  return reader.atEnd ? writes : null;
}

import {
  ByteReader,
  ByteWriter,
  FrontierCut,
  readVector,
  SessionTable,
  writeVector,
  zeroVector,
  type Vector,
} from '@hypersync/consensus-kit';
import type { DurableImage, Epoch, KeyedValues, NodeId } from '@hypersync/interface';
import { readRumour, VALUE_BYTES, writeRumour, type Rumour } from './rumour.ts';
import type { PastRumour, TransferredState } from './transferred-state.ts';

/*
 * Format version of the durable state, which has these records:
 * - `meta`: format version, epoch and member IDs
 * - `clock`: the frontier and the vector of delivered rumours
 * - `life`: this member's incarnation
 * - `cut`: the members that have frozen for the end of the epoch
 * - `r/<origin>/<counter>`: a rumour
 * - `p/<index>`: a rumour from an earlier epoch
 * - `k/<key>`: values imported from another mechanism
 * - `s/<session>`: the deduplication record of a client session
 */
const FORMAT = 1;
export const META = 'meta';
export const CLOCK = 'clock';
export const INCARNATION = 'life';
export const CUT = 'cut';

export const rumourKey = (rumour: Rumour): string => `r/${rumour.origin}/${rumour.counter}`;
export const sessionKey = (session: number): string => `s/${session}`;

export interface Restored {
  readonly frontier: Vector;
  readonly delivered: Vector;
  readonly incarnation: number;
  readonly rumours: readonly Rumour[];
  readonly sessions: SessionTable;
  readonly cut: FrontierCut;
  readonly past: TransferredState;
}

export function encodeMeta(epoch: Epoch, members: readonly NodeId[]): Uint8Array {
  return new ByteWriter()
    .u8(FORMAT)
    .varint(epoch)
    .list(members, (writer, id) => writer.string(id))
    .finish();
}

export function encodeClock(frontier: Vector, delivered: Vector): Uint8Array {
  const writer = new ByteWriter();
  writeVector(writer, frontier);
  writeVector(writer, delivered);
  return writer.finish();
}

export function encodeIncarnation(incarnation: number): Uint8Array {
  return new ByteWriter().varint(incarnation).finish();
}

export function encodeRumour(rumour: Rumour): Uint8Array {
  const writer = new ByteWriter(64 + rumour.value.length);
  writeRumour(writer, rumour);
  return writer.finish();
}

export function encodeCut(cut: FrontierCut): Uint8Array {
  const writer = new ByteWriter();
  cut.writeTo(writer);
  return writer.finish();
}

/** Returns the initial durable state of an epoch that starts with the transferred state `past`. */
export function initialImage(epoch: Epoch, members: readonly NodeId[], past: TransferredState): DurableImage {
  const zero = zeroVector(members.length);
  const image = new Map([
    [META, encodeMeta(epoch, members)],
    [CLOCK, encodeClock(zero, zero)],
    [INCARNATION, encodeIncarnation(0)],
  ]);
  for (const [i, { origin, value }] of past.rumours.entries())
    image.set(
      `p/${String(i).padStart(8, '0')}`,
      new ByteWriter(80 + value.length).string(origin).bytes(value).finish(),
    );
  for (const { key, values } of past.entries)
    image.set(`k/${key}`, new ByteWriter().list(values, (writer, value) => writer.bytes(value)).finish());
  return image;
}

export function readPastRumour(reader: ByteReader): PastRumour {
  return { origin: reader.string(64), value: reader.bytes(VALUE_BYTES) };
}

/**
 * Decodes the durable state. Returns null if it is empty.
 * @throws RangeError if it is corrupt or was written for another epoch, membership or format.
 */
export function readImage(image: DurableImage, epoch: Epoch, members: readonly NodeId[]): Restored | null {
  if (image.size === 0) return null;
  const expected = encodeMeta(epoch, members);
  const meta = image.get(META);
  if (meta?.length !== expected.length || !meta.every((byte, i) => byte === expected[i])) {
    throw new RangeError(
      `gossip: the durable state belongs to another epoch, other members or another format; expected epoch ${epoch} with members ${members.join(', ')}.`,
    );
  }
  const [frontier, delivered] = readRecord(image, CLOCK, (reader) => [
    readVector(reader, members.length),
    readVector(reader, members.length),
  ]) as [Vector, Vector];
  const incarnation = readRecord(image, INCARNATION, (reader) => reader.varint());
  const cut = image.has(CUT)
    ? readRecord(image, CUT, (reader) => FrontierCut.read(reader, members.length))
    : new FrontierCut(members.length);
  const rumours: Rumour[] = [];
  const sessions = new SessionTable();
  const past: { rumours: PastRumour[]; entries: KeyedValues[] } = { rumours: [], entries: [] };
  const readValues = (reader: ByteReader) => reader.list(reader.remaining, () => reader.bytes(VALUE_BYTES));
  for (const [key, bytes] of image) {
    if (key.startsWith('p/')) past.rumours.push(readRecord(image, key, readPastRumour));
    else if (key.startsWith('k/')) past.entries.push({ key: key.slice(2), values: readRecord(image, key, readValues) });
    else if (key.startsWith('r/')) rumours.push(readRecord(image, key, (reader) => readRumour(reader, members.length)));
    else if (key.startsWith('s/') && !sessions.restore(Number(key.slice(2)), bytes)) throw damaged(key);
  }
  return { frontier, delivered, incarnation, rumours, sessions, cut, past };
}

function readRecord<T>(image: DurableImage, key: string, read: (reader: ByteReader) => T): T {
  const reader = new ByteReader(image.get(key) ?? new Uint8Array(0));
  const value = read(reader);
  if (reader.done()) return value;
  throw damaged(key);
}

function damaged(key: string): RangeError {
  return new RangeError(`gossip: record "${key}" of the durable state is missing or corrupt.`);
}

import {
  type ByteReader,
  ByteWriter,
  encodeStorageOwner,
  FrontierCut,
  readVector,
  SessionTable,
  Writers,
  writeVector,
  zeroVector,
  type Vector,
} from '@hypersync/consensus-kit';
import { META, StoredRecords } from '@hypersync/consensus-kit/leaderless';
import type { DurableImage, KeyedValues, MechanismInit } from '@hypersync/interface';
import { readRumour, VALUE_BYTES, writeRumour, type Rumour } from '../rumour.ts';
import { NO_TRANSFERRED_STATE, ORIGIN_BYTES, type PastRumour, type TransferredState } from './transferred-state.ts';

/*
 * The durable state has these records:
 * - `meta`: format version, epoch and writers
 * - `join`: present until a new member has fetched the state
 * - `clock`: the frontier and the vector of delivered rumours
 * - `life`: this member's incarnation
 * - `cut`: the members that have frozen for the end of the epoch
 * - `r/<origin>/<counter>`: a rumour
 * - `p/<index>`: a rumour from an earlier epoch
 * - `k/<key>`: values imported from another mechanism
 * - `s/<session>`: the deduplication record of a client session
 */
export const JOINING = 'join';
export const CLOCK = 'clock';
export const INCARNATION = 'life';

export const rumourKey = (rumour: Rumour): string => `r/${rumour.origin}/${rumour.counter}`;
export const pastKey = (index: number): string => `p/${String(index).padStart(8, '0')}`;
export const entryKey = (key: string): string => `k/${key}`;

/** The decoded records of a member. */
export interface Restored {
  /** Which epoch of the lineage has last written the storage. */
  readonly writtenIn: 'none' | 'earlier' | 'current';
  readonly isJoining: boolean;
  readonly frontier: Vector;
  readonly delivered: Vector;
  readonly incarnation: number;
  readonly rumours: readonly Rumour[];
  readonly sessions: SessionTable;
  readonly cut: FrontierCut;
  readonly past: TransferredState;
}

export function encodePastRumour({ origin, value }: PastRumour): Uint8Array {
  return new ByteWriter(80 + value.length).string(origin).bytes(value).finish();
}

export function encodeValues(values: readonly Uint8Array[]): Uint8Array {
  return new ByteWriter().list(values, (writer, value) => writer.bytes(value)).finish();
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

/** Returns the initial durable state of an epoch that starts with the transferred state `past`. */
export function initialImage(past: TransferredState, init: MechanismInit): DurableImage {
  const writers = new Writers(init);
  const zero = zeroVector(writers.count);
  const image = new Map([
    [META, encodeStorageOwner(init.epoch, writers)],
    [CLOCK, encodeClock(zero, zero)],
    [INCARNATION, encodeIncarnation(0)],
  ]);
  for (const [i, rumour] of past.rumours.entries()) image.set(pastKey(i), encodePastRumour(rumour));
  for (const { key, values } of past.entries) image.set(entryKey(key), encodeValues(values));
  return image;
}

export function readPastRumour(reader: ByteReader): PastRumour {
  return { origin: reader.string(ORIGIN_BYTES), value: reader.bytes(VALUE_BYTES) };
}

/**
 * Decodes the durable state, and extends its vectors to the current writers.
 * @throws RangeError if it is corrupt or was written for another lineage or format.
 */
export function readImage(image: DurableImage, init: MechanismInit): Restored {
  const { epoch } = init;
  const writers = new Writers(init);
  if (image.size === 0) return emptyState(writers);
  const records = new StoredRecords('gossip', image, epoch, writers);
  const owner = records.owner();
  const { frontier, delivered } = records.read(CLOCK, (reader) => ({
    frontier: writers.padded(readVector(reader, owner.width)),
    delivered: writers.padded(readVector(reader, owner.width)),
  }));
  const incarnation = records.read(INCARNATION, (reader) => reader.varint());
  const writtenIn = owner.epoch === epoch ? 'current' : 'earlier';
  const cut = records.cut(owner.epoch);
  const rumours: Rumour[] = [];
  const sessions = records.sessions();
  const past: { rumours: PastRumour[]; entries: KeyedValues[] } = { rumours: [], entries: [] };
  const readValues = (reader: ByteReader) => reader.list(reader.remaining, () => reader.bytes(VALUE_BYTES));
  for (const key of image.keys()) {
    if (key.startsWith('p/')) past.rumours.push(records.read(key, readPastRumour));
    else if (key.startsWith('k/')) past.entries.push({ key: key.slice(2), values: records.read(key, readValues) });
    else if (key.startsWith('r/')) rumours.push(records.read(key, (reader) => readRumour(reader, writers.count)));
  }
  return { writtenIn, isJoining: image.has(JOINING), frontier, delivered, incarnation, rumours, sessions, cut, past };
}

function emptyState({ count, isContinued }: Writers): Restored {
  const zero = zeroVector(count);
  return {
    writtenIn: 'none',
    isJoining: isContinued,
    frontier: zero,
    delivered: zero,
    incarnation: 0,
    rumours: [],
    sessions: new SessionTable(),
    cut: new FrontierCut(count),
    past: NO_TRANSFERRED_STATE,
  };
}

import {
  ByteReader,
  ByteWriter,
  FrontierCut,
  type Vector,
  readVector,
  writeVector,
  SessionTable,
  decodeStorageOwner,
  type Writers,
} from '@hypersync/consensus-kit';
import type { DurableImage, Epoch } from '@hypersync/interface';
import type { KeyedSet } from './keyed-set.ts';
import { readRow, writeRow, type Row } from './row.ts';
import { versionIn } from './versions.ts';

/*
 * The durable state has these records:
 * - `meta`: the lineage and epoch that own the storage
 * - `clock`: the version vector and the highest timestamp
 * - `cut`: the members that have frozen for the end of the epoch
 * - `k/<key>`: a row
 * - `s/<session>`: the deduplication record of a client session
 */
export const META = 'meta';
export const CLOCK = 'clock';
export const CUT = 'cut';

export const rowKey = (key: string): string => `k/${key}`;
export const sessionKey = (session: number): string => `s/${session}`;

export interface Restored {
  /** The epoch that wrote the state. */
  readonly epoch: Epoch;
  readonly vector: Vector;
  readonly clock: number;
  readonly rows: readonly Row[];
  readonly sessions: SessionTable;
  readonly cut: FrontierCut;
}

export function encodeClock(set: Pick<KeyedSet, 'vector' | 'clock'>): Uint8Array {
  const writer = new ByteWriter();
  writeVector(writer, set.vector);
  return writer.varint(set.clock).finish();
}

export function encodeRow(row: Row): Uint8Array {
  const writer = new ByteWriter(64 + row.value.length);
  writeRow(writer, row);
  return writer.finish();
}

export function encodeCut(cut: FrontierCut): Uint8Array {
  const writer = new ByteWriter();
  cut.writeTo(writer);
  return writer.finish();
}

/**
 * Decodes the durable state. Returns null if it is empty.
 * @throws RangeError if it is corrupt or was written for another epoch, membership or format.
 */
export function readImage(image: DurableImage, epoch: Epoch, writers: Writers): Restored | null {
  if (image.size === 0) return null;
  const owner = decodeStorageOwner(image.get(META), epoch, writers);
  if (owner === null) {
    throw new RangeError(
      `merkle-tree: the durable state belongs to another epoch, other members or another format; expected epoch ${epoch} with members ${writers.ids.join(', ')}.`,
    );
  }
  const { vector, clock } = readRecord(image, CLOCK, (reader) => ({
    vector: writers.padded(readVector(reader, owner.width)),
    clock: reader.varint(),
  }));
  // A freeze holds only for the epoch in which it was made.
  const cut =
    owner.epoch === epoch && image.has(CUT)
      ? readRecord(image, CUT, (reader) => FrontierCut.read(reader, writers.count))
      : new FrontierCut(writers.count);
  const rows: Row[] = [];
  const sessions = new SessionTable();
  for (const [key, bytes] of image) {
    if (key.startsWith('k/')) {
      const row = readRecord(image, key, readRow);
      if (key !== rowKey(row.key) || versionIn(row) === null) throw damaged(key);
      rows.push(row);
    } else if (key.startsWith('s/') && !sessions.restore(Number(key.slice(2)), bytes)) throw damaged(key);
  }
  return { epoch: owner.epoch, vector, clock, rows, sessions, cut };
}

function readRecord<T>(image: DurableImage, key: string, read: (reader: ByteReader) => T): T {
  const reader = new ByteReader(image.get(key) ?? new Uint8Array(0));
  const value = read(reader);
  if (reader.done()) return value;
  throw damaged(key);
}

function damaged(key: string): RangeError {
  return new RangeError(`merkle-tree: record "${key}" of the durable state is missing or corrupt.`);
}

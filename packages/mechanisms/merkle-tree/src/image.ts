import {
  ByteWriter,
  type FrontierCut,
  type Vector,
  readVector,
  writeVector,
  type SessionTable,
  type Writers,
} from '@hypersync/consensus-kit';
import { StoredRecords } from '@hypersync/consensus-kit/leaderless';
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
export const CLOCK = 'clock';

export const rowKey = (key: string): string => `k/${key}`;

/** The decoded records of a member. */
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

/**
 * Decodes the durable state. Returns null if it is empty.
 * @throws RangeError if it is corrupt or was written for another epoch, membership or format.
 */
export function readImage(image: DurableImage, epoch: Epoch, writers: Writers): Restored | null {
  if (image.size === 0) return null;
  const records = new StoredRecords('merkle-tree', image, epoch, writers);
  const owner = records.owner();
  const { vector, clock } = records.read(CLOCK, (reader) => ({
    vector: writers.padded(readVector(reader, owner.width)),
    clock: reader.varint(),
  }));
  const cut = records.cut(owner.epoch);
  const rows: Row[] = [];
  const sessions = records.sessions();
  for (const key of image.keys()) {
    if (key.startsWith('k/')) {
      const row = records.read(key, readRow);
      if (key !== rowKey(row.key) || versionIn(row) === null) throw records.corrupt(key);
      rows.push(row);
    }
  }
  return { epoch: owner.epoch, vector, clock, rows, sessions, cut };
}

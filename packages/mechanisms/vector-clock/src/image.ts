import {
  ByteWriter,
  type FrontierCut,
  type Vector,
  readVector,
  writeVector,
  type Writers,
  type SessionTable,
} from '@hypersync/consensus-kit';
import { StoredRecords } from '@hypersync/consensus-kit/leaderless';
import type { DurableImage, Epoch } from '@hypersync/interface';
import { decodeSiblings, DottedStore } from './dotted-store.ts';
import { readEvent, type CausalEvent } from './event.ts';

/*
 * The durable state has these records:
 * - `meta`: the lineage and epoch that own the storage
 * - `clock`: three vectors: delivered, stable and received by the application
 * - `cut`: the members that have frozen for the end of the epoch
 * - `e/<author>/<counter>`: an event that is not yet stable
 * - `k/<key>`: the siblings of a key
 * - `s/<session>`: the deduplication record of a client session
 */
export const CLOCK = 'clock';

const pad = (value: number, width: number): string => String(value).padStart(width, '0');

export const eventKey = (author: number, counter: number): string => `e/${pad(author, 3)}/${pad(counter, 16)}`;
export const siblingsKey = (key: string): string => `k/${key}`;

/** The decoded records of a member. */
export interface Restored {
  /** The epoch that wrote the state. */
  readonly epoch: Epoch;
  readonly delivered: Vector;
  readonly stable: Vector;
  readonly applied: Vector;
  readonly events: readonly CausalEvent[];
  readonly store: DottedStore;
  readonly sessions: SessionTable;
  readonly cut: FrontierCut;
}

export function encodeClock(delivered: Vector, stable: Vector, applied: Vector): Uint8Array {
  const writer = new ByteWriter();
  for (const vector of [delivered, stable, applied]) writeVector(writer, vector);
  return writer.finish();
}

/**
 * Decodes the durable state. Returns null if it is empty.
 * @throws RangeError if it is corrupt or was written for another epoch, membership or format.
 */
export function readImage(image: DurableImage, epoch: Epoch, writers: Writers): Restored | null {
  if (image.size === 0) return null;
  const records = new StoredRecords('vector-clock', image, epoch, writers);
  const owner = records.owner();
  const clock = records.read(CLOCK, (reader) => ({
    delivered: writers.padded(readVector(reader, owner.width)),
    stable: writers.padded(readVector(reader, owner.width)),
    applied: writers.padded(readVector(reader, owner.width)),
  }));
  const events: CausalEvent[] = [];
  const store = new DottedStore();
  for (const [key, bytes] of image) {
    if (key.startsWith('e/')) {
      const event = records.read(key, (reader) => readEvent(reader, owner.width));
      if (key !== eventKey(event.author, event.counter)) throw records.corrupt(key);
      events.push({ ...event, past: writers.padded(event.past), context: writers.padded(event.context) });
    } else if (key.startsWith('k/')) {
      const siblings = decodeSiblings(bytes, owner.width);
      if (siblings === null) throw records.corrupt(key);
      store.restore(key.slice('k/'.length), siblings);
    }
  }
  return { epoch: owner.epoch, ...clock, events, store, sessions: records.sessions(), cut: records.cut(owner.epoch) };
}

import {
  ByteReader,
  ByteWriter,
  FrontierCut,
  type Vector,
  readVector,
  writeVector,
  decodeStorageOwner,
  type Writers,
  SessionTable,
} from '@hypersync/consensus-kit';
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
export const META = 'meta';
export const CLOCK = 'clock';
export const CUT = 'cut';

const pad = (value: number, width: number): string => String(value).padStart(width, '0');

export const eventKey = (author: number, counter: number): string => `e/${pad(author, 3)}/${pad(counter, 16)}`;
export const siblingsKey = (key: string): string => `k/${key}`;
export const sessionKey = (session: number): string => `s/${session}`;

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
      `vector-clock: the durable state belongs to another epoch, other members or another format; expected epoch ${epoch} with members ${writers.ids.join(', ')}.`,
    );
  }
  const clock = new ByteReader(require(image, CLOCK));
  const delivered = writers.padded(readVector(clock, owner.width));
  const stable = writers.padded(readVector(clock, owner.width));
  const applied = writers.padded(readVector(clock, owner.width));
  if (!clock.done()) throw damaged(CLOCK);
  const events: CausalEvent[] = [];
  const store = new DottedStore();
  const sessions = new SessionTable();
  for (const [key, bytes] of image) {
    if (key.startsWith('e/')) events.push(decodeEvent(key, bytes, owner.width, writers));
    else if (key.startsWith('k/')) store.restore(key.slice(2), decodeSiblings(bytes, owner.width) ?? fail(key));
    else if (key.startsWith('s/') && !sessions.restore(Number(key.slice(2)), bytes)) throw damaged(key);
  }
  // A freeze holds only for the epoch in which it was made.
  const cut = owner.epoch === epoch ? readCut(image, writers.count) : new FrontierCut(writers.count);
  return { epoch: owner.epoch, delivered, stable, applied, events, store, sessions, cut };
}

function decodeEvent(key: string, bytes: Uint8Array, width: number, writers: Writers): CausalEvent {
  const reader = new ByteReader(bytes);
  const event = readEvent(reader, width);
  if (!reader.done() || key !== eventKey(event.author, event.counter)) throw damaged(key);
  return { ...event, past: writers.padded(event.past), context: writers.padded(event.context) };
}

function readCut(image: DurableImage, members: number): FrontierCut {
  const bytes = image.get(CUT);
  if (bytes === undefined) return new FrontierCut(members);
  const reader = new ByteReader(bytes);
  const cut = FrontierCut.read(reader, members);
  if (!reader.done()) throw damaged(CUT);
  return cut;
}

function require(image: DurableImage, key: string): Uint8Array {
  return image.get(key) ?? fail(key);
}

function fail(key: string): never {
  throw damaged(key);
}

function damaged(key: string): RangeError {
  return new RangeError(`vector-clock: record "${key}" of the durable state is missing or corrupt.`);
}

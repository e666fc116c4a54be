import {
  ByteReader,
  ByteWriter,
  FrontierCut,
  type Vector,
  readVector,
  writeVector,
  sameBytes,
  SessionTable,
} from '@hypersync/consensus-kit';
import type { DurableImage, Epoch, NodeId } from '@hypersync/interface';
import { decodeSiblings, type Sibling } from './dotted-store.ts';
import { readEvent, type CausalEvent } from './event.ts';

/*
 * Format version of the durable state, which has these records:
 * - `meta`: format version, epoch and member IDs
 * - `clock`: three vectors: delivered, stable and received by the application
 * - `cut`: the members that have frozen for the end of the epoch
 * - `e/<author>/<counter>`: an event that is not yet stable
 * - `k/<key>`: the siblings of a key
 * - `s/<session>`: the deduplication record of a client session
 */
const FORMAT = 1;
export const META = 'meta';
export const CLOCK = 'clock';
export const CUT = 'cut';

const pad = (value: number, width: number): string => String(value).padStart(width, '0');

export const eventKey = (author: number, counter: number): string => `e/${pad(author, 3)}/${pad(counter, 16)}`;
export const siblingsKey = (key: string): string => `k/${key}`;
export const sessionKey = (session: number): string => `s/${session}`;

export interface Restored {
  readonly delivered: Vector;
  readonly stable: Vector;
  readonly applied: Vector;
  readonly events: readonly CausalEvent[];
  readonly siblings: readonly (readonly [string, readonly Sibling[]])[];
  readonly sessions: SessionTable;
  readonly cut: FrontierCut;
}

export function encodeMeta(epoch: Epoch, members: readonly NodeId[]): Uint8Array {
  return new ByteWriter()
    .u8(FORMAT)
    .varint(epoch)
    .list(members, (writer, id) => writer.string(id))
    .finish();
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
export function readImage(image: DurableImage, epoch: Epoch, members: readonly NodeId[]): Restored | null {
  if (image.size === 0) return null;
  const meta = image.get(META);
  if (meta === undefined || !sameBytes(meta, encodeMeta(epoch, members))) {
    throw new RangeError(
      `vector-clock: the durable state belongs to another epoch, other members or another format; expected epoch ${epoch} with members ${members.join(', ')}.`,
    );
  }
  const clock = new ByteReader(require(image, CLOCK));
  const delivered = readVector(clock, members.length);
  const stable = readVector(clock, members.length);
  const applied = readVector(clock, members.length);
  if (!clock.done()) throw damaged(CLOCK);
  const events: CausalEvent[] = [];
  const siblings: (readonly [string, readonly Sibling[]])[] = [];
  const sessions = new SessionTable();
  for (const [key, bytes] of image) {
    if (key.startsWith('e/')) events.push(decodeEvent(key, bytes, members.length));
    else if (key.startsWith('k/')) siblings.push([key.slice(2), decodeSiblings(bytes, members.length) ?? fail(key)]);
    else if (key.startsWith('s/') && !sessions.restore(Number(key.slice(2)), bytes)) throw damaged(key);
  }
  return { delivered, stable, applied, events, siblings, sessions, cut: readCut(image, members.length) };
}

function decodeEvent(key: string, bytes: Uint8Array, members: number): CausalEvent {
  const reader = new ByteReader(bytes);
  const event = readEvent(reader, members);
  if (!reader.done() || key !== eventKey(event.author, event.counter)) throw damaged(key);
  return event;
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

import {
  ByteReader,
  ByteWriter,
  FrontierCut,
  type Vector,
  readVector,
  writeVector,
  SessionTable,
} from '@hypersync/consensus-kit';
import type { DurableImage, Epoch, NodeId } from '@hypersync/interface';
import type { Dot } from '../dots.ts';
import { readEntry, writeEntry, type Entry } from '../entry.ts';
import { isSequence, readAddress, TEXT, writeAddress, type Address } from '../address.ts';
import type { SequencePart } from '../sequence/placement.ts';
import { readRuns, writeRuns, type RunRecord } from '../sequence/run.ts';

/*
 * Format version of the durable state, which has these records:
 * - `meta`: format version, epoch and member IDs
 * - `clock`: the version vector
 * - `cut`: the members that have frozen for the end of the epoch
 * - `d/<author>/<counter>`: a live entry
 * - `r/<author>/<counter>`: a sequence run, keyed by its first dot
 * - `s/<session>`: the deduplication record of a client session
 */
const FORMAT = 2;
export const META = 'meta';
export const CLOCK = 'clock';
export const CUT = 'cut';

export const entryKey = (dot: Dot): string => `d/${dot.author}/${dot.counter}`;
export const runKey = ({ author, counter }: Dot): string => `r/${author}/${counter}`;
export const sessionKey = (session: number): string => `s/${session}`;

export interface Restored {
  readonly vector: Vector;
  readonly entries: readonly Entry[];
  /** The stored runs, grouped by sequence. */
  readonly parts: readonly SequencePart[];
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

export function encodeClock(vector: Vector): Uint8Array {
  const writer = new ByteWriter();
  writeVector(writer, vector);
  return writer.finish();
}

export function encodeEntry(entry: Entry): Uint8Array {
  const writer = new ByteWriter(64 + entry.payload.length);
  writeEntry(writer, entry);
  return writer.finish();
}

export function encodeRun(address: Address, run: RunRecord): Uint8Array {
  const writer = new ByteWriter(64);
  writeAddress(writer, address);
  writeRuns(writer, [run]);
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
  const expected = encodeMeta(epoch, members);
  const meta = image.get(META);
  if (meta?.length !== expected.length || !meta.every((byte, i) => byte === expected[i])) {
    throw new RangeError(
      `crdt: the durable state belongs to another epoch, other members or another format; expected epoch ${epoch} with members ${members.join(', ')}.`,
    );
  }
  const vector = readRecord(image, CLOCK, (reader) => readVector(reader, members.length));
  const cut = image.has(CUT)
    ? readRecord(image, CUT, (reader) => FrontierCut.read(reader, members.length))
    : new FrontierCut(members.length);
  const entries: Entry[] = [];
  const runs = new Map<string, { address: Address; runs: RunRecord[] }>();
  const sessions = new SessionTable();
  for (const [key, bytes] of image) {
    if (key.startsWith('d/')) entries.push(readRecord(image, key, (reader) => readEntry(reader, members.length)));
    else if (key.startsWith('r/'))
      addRun(
        runs,
        readRecord(image, key, (reader) => readOneRun(reader, members.length)),
      );
    else if (key.startsWith('s/') && !sessions.restore(Number(key.slice(2)), bytes)) throw damaged(key);
  }
  return { vector, entries, parts: [...runs.values()], sessions, cut };
}

function readOneRun(reader: ByteReader, members: number): SequencePart {
  const address = readAddress(reader);
  if (!isSequence(address.type)) reader.fail();
  return { address, runs: readRuns(reader, members, address.type === TEXT) };
}

function addRun(all: Map<string, { address: Address; runs: RunRecord[] }>, { address, runs }: SequencePart): void {
  const name = JSON.stringify([address.type, address.name, ...address.path]);
  const known = all.get(name);
  if (known === undefined) all.set(name, { address, runs: [...runs] });
  else known.runs.push(...runs);
}

function readRecord<T>(image: DurableImage, key: string, read: (reader: ByteReader) => T): T {
  const reader = new ByteReader(image.get(key) ?? new Uint8Array(0));
  const value = read(reader);
  if (reader.done()) return value;
  throw damaged(key);
}

export function damaged(key: string): RangeError {
  return new RangeError(`crdt: record "${key}" of the durable state is missing or corrupt.`);
}

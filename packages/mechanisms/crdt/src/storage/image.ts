import {
  ByteReader,
  ByteWriter,
  FrontierCut,
  type Vector,
  readVector,
  writeVector,
  SessionTable,
  type Writers,
} from '@hypersync/consensus-kit';
import type { DurableImage, Epoch, NodeId } from '@hypersync/interface';
import type { Dot } from '../dots.ts';
import { readEntry, writeEntry, type Entry } from '../entry.ts';
import { isSequence, readAddress, TEXT, writeAddress, type Address } from '../address.ts';
import { finishPooled } from '../packed.ts';
import { readStoredReceipt, type StoredReceipt } from '../receipts.ts';
import { readFences, writeFences, type Fences } from '../replication/peers.ts';
import type { SequencePart } from '../sequence/placement.ts';
import { readRuns, writeRuns, type RunRecord } from '../sequence/run.ts';

/*
 * Format version of the durable state, which has these records:
 * - `meta`: format version, epoch and writer IDs
 * - `clock`: the version vector
 * - `cut`: the members that have frozen for the end of the epoch
 * - `d/<author>/<counter>`: a live entry
 * - `r/<author>/<counter>`: a sequence run, keyed by its first dot
 * - `s/<session>`: the deduplication record of a client session, below feature version 4
 * - `q/<author>/<counter>`: the receipt of a write
 * - `fences`: the active writers, and the fences of the absent ones
 * - `fetching`: present until a member that joined a lineage has received the state
 */
const FORMAT = 2;
export const META = 'meta';
export const CLOCK = 'clock';
export const CUT = 'cut';
export const FENCES = 'fences';
export const FETCHING = 'fetching';

export const entryKey = (dot: Dot): string => `d/${dot.author}/${dot.counter}`;
export const receiptKey = (dot: Dot): string => `q/${dot.author}/${dot.counter}`;
export const runKey = ({ author, counter }: Dot): string => `r/${author}/${counter}`;
export const sessionKey = (session: number): string => `s/${session}`;

export interface Restored {
  /** The epoch in which the records were last written. */
  readonly epoch: Epoch;
  readonly isFetching: boolean;
  readonly fences: Fences;
  readonly receipts: readonly StoredReceipt[];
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
  const writer = new ByteWriter(512 + entry.payload.length);
  writeEntry(writer, entry);
  return finishPooled(writer);
}

export function encodeRun(address: Address, run: RunRecord): Uint8Array {
  const writer = new ByteWriter(64);
  writeAddress(writer, address);
  writeRuns(writer, [run]);
  return finishPooled(writer);
}

export function encodeFences({ active }: Writers, fences: Fences): Uint8Array {
  const writer = new ByteWriter().string(active.join());
  writeFences(writer, fences);
  return writer.finish();
}

/** Fences end with a change of members, because a retired writer may have passed on more than they allow. */
function readValidFences(reader: ByteReader, { active, count }: Writers): Fences {
  const isValid = reader.string(reader.remaining) === active.join();
  const fences = readFences(reader, count);
  return isValid ? fences : new Map();
}

export function encodeCut(cut: FrontierCut): Uint8Array {
  const writer = new ByteWriter();
  cut.writeTo(writer);
  return writer.finish();
}

/**
 * Decodes the durable state. Returns null if it is empty.
 * @throws RangeError if it is corrupt or was written for another lineage or format.
 */
export function readImage(image: DurableImage, epoch: Epoch, writers: Writers): Restored | null {
  if (image.size === 0) return null;
  const { count } = writers;
  const meta = readMeta(image, epoch, writers);
  const vector = writers.padded(readRecord(image, CLOCK, (reader) => readVector(reader, meta.count)));
  const hasCut = image.has(CUT) && meta.epoch === epoch;
  const cut = hasCut ? readRecord(image, CUT, (reader) => FrontierCut.read(reader, count)) : new FrontierCut(count);
  const fences = image.has(FENCES)
    ? readRecord(image, FENCES, (reader) => readValidFences(reader, writers))
    : new Map();
  const receipts: StoredReceipt[] = [];
  const entries: Entry[] = [];
  const runs = new Map<string, { address: Address; runs: RunRecord[] }>();
  const sessions = new SessionTable();
  for (const [key, bytes] of image) {
    if (key.startsWith('d/')) entries.push(readRecord(image, key, (reader) => readEntry(reader, count)));
    else if (key.startsWith('r/'))
      addRun(
        runs,
        readRecord(image, key, (reader) => readOneRun(reader, count)),
      );
    else if (key.startsWith('q/')) receipts.push(readRecord(image, key, (reader) => readStoredReceipt(reader, count)));
    else if (key.startsWith('s/') && !sessions.restore(Number(key.slice(2)), bytes)) throw damaged(key);
  }
  const isFetching = image.has(FETCHING);
  return { epoch: meta.epoch, isFetching, vector, entries, parts: [...runs.values()], sessions, receipts, fences, cut };
}

/** Returns the epoch and the number of writers for which the records were written. */
function readMeta(image: DurableImage, current: Epoch, writers: Writers): { epoch: Epoch; count: number } {
  const reader = new ByteReader(image.get(META) ?? new Uint8Array(0));
  const format = reader.u8();
  const epoch = reader.varint(current);
  const ids = reader.list(writers.count, () => reader.string(reader.remaining));
  const isInLineage = epoch >= writers.since && writers.continues(writers.since, ids);
  const isComplete = epoch < current || ids.length === writers.count;
  if (reader.done() && format === FORMAT && isInLineage && isComplete) return { epoch, count: ids.length };
  throw new RangeError(
    `crdt: the durable state belongs to another epoch, other members or another format; expected epoch ${current} with members ${writers.ids.join(', ')}.`,
  );
}

/** @internal */
export function readOneRun(reader: ByteReader, members: number): SequencePart {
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

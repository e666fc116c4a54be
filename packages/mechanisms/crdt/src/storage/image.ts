import {
  ByteReader,
  ByteWriter,
  type FrontierCut,
  type Vector,
  readVector,
  writeVector,
  type SessionTable,
  type Writers,
} from '@hypersync/consensus-kit';
import { META, StoredRecords } from '@hypersync/consensus-kit/leaderless';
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
export const CLOCK = 'clock';
export const FENCES = 'fences';
export const FETCHING = 'fetching';

export const PREFIXES = { entry: 'd/', receipt: 'q/', run: 'r/' } as const;

export const entryKey = (dot: Dot): string => `${PREFIXES.entry}${dot.author}/${dot.counter}`;
export const receiptKey = (dot: Dot): string => `${PREFIXES.receipt}${dot.author}/${dot.counter}`;
export const runKey = ({ author, counter }: Dot): string => `${PREFIXES.run}${author}/${counter}`;

/** The decoded records of a member. */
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

/**
 * Decodes the durable state. Returns null if it is empty.
 * @throws RangeError if it is corrupt or was written for another lineage or format.
 */
export function readImage(image: DurableImage, epoch: Epoch, writers: Writers): Restored | null {
  if (image.size === 0) return null;
  const { count } = writers;
  const records = new StoredRecords('crdt', image, epoch, writers);
  const meta = readMeta(image.get(META), epoch, writers);
  if (meta === null) throw records.wrongOwner();
  const vector = writers.padded(records.read(CLOCK, (reader) => readVector(reader, meta.count)));
  const cut = records.cut(meta.epoch);
  const fences = image.has(FENCES) ? records.read(FENCES, (reader) => readValidFences(reader, writers)) : new Map();
  const receipts: StoredReceipt[] = [];
  const entries: Entry[] = [];
  const runs = new Map<string, { address: Address; runs: RunRecord[] }>();
  const sessions = records.sessions();
  for (const key of image.keys()) {
    if (key.startsWith(PREFIXES.entry)) entries.push(records.read(key, (reader) => readEntry(reader, count)));
    else if (key.startsWith(PREFIXES.run))
      addRun(
        runs,
        records.read(key, (reader) => readOneRun(reader, count)),
      );
    else if (key.startsWith(PREFIXES.receipt))
      receipts.push(records.read(key, (reader) => readStoredReceipt(reader, count)));
  }
  const isFetching = image.has(FETCHING);
  return { epoch: meta.epoch, isFetching, vector, entries, parts: [...runs.values()], sessions, receipts, fences, cut };
}

/** Returns the epoch and the number of writers for which the records were written, or null for foreign storage. */
function readMeta(
  record: Uint8Array | undefined,
  current: Epoch,
  writers: Writers,
): { epoch: Epoch; count: number } | null {
  const reader = new ByteReader(record ?? new Uint8Array(0));
  const format = reader.u8();
  const epoch = reader.varint(current);
  const ids = reader.list(writers.count, () => reader.string(reader.remaining));
  const isInLineage = epoch >= writers.since && writers.continues(writers.since, ids);
  const isComplete = epoch < current || ids.length === writers.count;
  return reader.done() && format === FORMAT && isInLineage && isComplete ? { epoch, count: ids.length } : null;
}

/** Decodes the record of one sequence run. */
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

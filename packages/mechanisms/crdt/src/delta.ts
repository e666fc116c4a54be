import { ByteReader, ByteWriter, type Vector, covers } from '@hypersync/consensus-kit';
import { readSparse, writeSparse } from '@hypersync/consensus-kit/leaderless';
import {
  compareDots,
  includesDot,
  lastOf,
  normalised,
  readRange,
  writeRange,
  type Dot,
  type DotRange,
} from './dots.ts';
import { readEntry, writeEntry, type Entry } from './entry.ts';
import { isSequence, readAddress, TEXT, writeAddress } from './address.ts';
import { readReceipt, writeReceipt, type Receipt } from './receipts.ts';
import type { SequencePart } from './sequence/placement.ts';
import { readRuns, writeRuns } from './sequence/run.ts';

/**
 * A delta interval, which takes a state that covers `base` to one that covers `upTo`. Only a state that covers `base`
 * may join it: the causal delta-merging condition (Almeida, Shoker, Baquero 2018, definition 5).
 * - `entries`: the live entries above `base`.
 * - `parts`: the sequence elements above `base`, including tombstones that may still be parents.
 * - `kept`: the live dots in (`since`, `base`], without payloads, which the receiver has. Unlisted dots were removed.
 * - `removed`: the dots up to `since` that were removed after `since`.
 *
 * The delta of a single mutation has `since` equal to `base`. A full state has `since` zero, so `kept` covers all dots.
 */
export interface Delta {
  readonly since: Vector;
  readonly base: Vector;
  readonly upTo: Vector;
  readonly entries: readonly Entry[];
  readonly parts: readonly SequencePart[];
  readonly kept: readonly DotRange[];
  readonly removed: readonly DotRange[];
  /** The receipts of the writes above `base`. The encoding omits an empty list. */
  readonly receipts?: readonly Receipt[];
}

const MAX_ITEMS = 0xffff_ffff;

/** Encodings: a general interval, and a compact form for consecutive mutations of one member. */
const INTERVAL = 0;
const FRESH = 1;

/** Returns the author if the delta has `since` equal to `base` and advances exactly one member; otherwise null. */
export function authorOf({ since, base, upTo }: Delta): number | null {
  let author: number | null = null;
  for (let i = 0; i < base.length; i++) {
    if (since[i] !== base[i] || upTo[i]! < base[i]!) return null;
    if (upTo[i] === base[i]) continue;
    if (author !== null) return null;
    author = i;
  }
  return author;
}

/** Encodes a delta, followed by its receipts if it has any. */
export function writeDelta(writer: ByteWriter, delta: Delta, receipts = delta.receipts ?? []): void {
  const { since, base, upTo, entries, parts, kept, removed } = delta;
  const author = authorOf(delta);
  if (author !== null) {
    writer.u8(FRESH);
    writeSparse(writer, base);
    writer.varint(author).varint(upTo[author]! - base[author]!);
  } else {
    writer.u8(INTERVAL);
    for (const vector of [since, base, upTo]) writeSparse(writer, vector);
  }
  writer.list(entries, writeEntry).list(parts, writePart).list(kept, writeRange).list(removed, writeRange);
  if (receipts.length > 0) writer.list(receipts, writeReceipt);
}

function writePart(writer: ByteWriter, { address, runs }: SequencePart): void {
  writeAddress(writer, address);
  writeRuns(writer, runs);
}

export function encodeDelta(delta: Delta): Uint8Array {
  const writer = new ByteWriter(256);
  writeDelta(writer, delta);
  return writer.finish();
}

/** Decodes a delta. Returns null if no correct replica could have written it. */
export function decodeDelta(bytes: Uint8Array, members: number): Delta | null {
  const reader = new ByteReader(bytes);
  const delta = readDelta(reader, members);
  return reader.done() && isWellFormed(delta) ? delta : null;
}

function readDelta(reader: ByteReader, members: number): Delta {
  const kind = reader.u8();
  if (kind > FRESH) reader.fail();
  const since = readSparse(reader, members);
  const base = kind === FRESH ? since : readSparse(reader, members);
  const upTo = kind === FRESH ? raisedBy(reader, base) : readSparse(reader, members);
  const entries = reader.list(MAX_ITEMS, () => readEntry(reader, members));
  const parts = reader.list(MAX_ITEMS, () => readPart(reader, members));
  const kept = reader.list(MAX_ITEMS, () => readRange(reader, members));
  const removed = reader.list(MAX_ITEMS, () => readRange(reader, members));
  const delta = { since, base, upTo, entries, parts, kept, removed };
  if (kind === INTERVAL && authorOf(delta) !== null) reader.fail(); // not canonical
  if (reader.remaining === 0) return delta;
  const receipts = reader.list(MAX_ITEMS, () => readReceipt(reader, members));
  if (receipts.length === 0) reader.fail();
  return { since, base, upTo, entries, parts, kept, removed, receipts };
}

function raisedBy(reader: ByteReader, base: Vector): Vector {
  const upTo = [...base];
  const author = reader.varint(base.length - 1);
  const raise = reader.varint();
  upTo[author] = base[author]! + raise;
  if (raise === 0 || !Number.isSafeInteger(upTo[author])) reader.fail();
  return upTo;
}

function readPart(reader: ByteReader, members: number): SequencePart {
  const address = readAddress(reader);
  if (!isSequence(address.type)) reader.fail();
  const runs = readRuns(reader, members, address.type === TEXT);
  return { address, runs };
}

/** Checks that every dot is in the right interval, occurs once and is in canonical order. */
function isWellFormed(delta: Delta): boolean {
  const { since, base, upTo, entries, parts, kept, removed } = delta;
  if (!covers(upTo, base) || !covers(base, since)) return false;
  const brought = dotsOf(delta);
  const isNew = (range: DotRange): boolean => includesDot(upTo, lastOf(range)) && !includesDot(base, range);
  const wellPlaced =
    brought.every(isNew) &&
    (delta.receipts ?? []).every(isNew) &&
    kept.every((range) => includesDot(base, lastOf(range)) && !includesDot(since, range)) &&
    removed.every((range) => includesDot(since, lastOf(range)));
  if (!wellPlaced || parts.some(({ runs }) => runs.length === 0)) return false;
  if (entries.length + parts.length + kept.length + removed.length <= 1 && brought.length <= 1) return true;
  return normalised(brought) !== null && isAscending(entries) && isNormal(kept) && isNormal(removed);
}

function isAscending(dots: readonly Dot[]): boolean {
  return dots.every((dot, i) => i === 0 || compareDots(dots[i - 1]!, dot) < 0);
}

/** Whether the ranges are sorted, disjoint and not adjacent, as `normalised` returns them. */
function isNormal(ranges: readonly DotRange[]): boolean {
  const apart = (a: DotRange, b: DotRange): boolean =>
    a.author === b.author ? a.counter + a.length < b.counter : a.author < b.author;
  return ranges.every((range, i) => i === 0 || apart(ranges[i - 1]!, range));
}

/** Returns the dots that the delta adds. */
export function dotsOf({ entries, parts }: Delta): DotRange[] {
  const ranges: DotRange[] = entries.map(rangeOfDot);
  for (const { runs } of parts) {
    for (const { author, start, length } of runs) ranges.push({ author, counter: start, length });
  }
  return ranges;
}

export function rangeOfDot({ author, counter }: Dot): DotRange {
  return { author, counter, length: 1 };
}

import type { ByteReader, ByteWriter, Vector } from '@hypersync/consensus-kit';

/** The ID of an event: a member index and a counter. A mutation uses one dot; a sequence insertion, one per element. */
export interface Dot {
  readonly author: number;
  readonly counter: number;
}

/** `length` consecutive dots of one author, starting at `counter`. */
export interface DotRange extends Dot {
  readonly length: number;
}

export function includesDot(vector: Vector, dot: Dot): boolean {
  return dot.counter <= vector[dot.author]!;
}

export function compareDots(a: Dot, b: Dot): number {
  return a.author - b.author || a.counter - b.counter;
}

/** The last dot of a range. */
export function lastOf({ author, counter, length }: DotRange): Dot {
  return { author, counter: counter + length - 1 };
}

/** Sorts ranges and merges adjacent ones. Returns null if they overlap. */
export function normalised(ranges: readonly DotRange[]): DotRange[] | null {
  const merged: DotRange[] = [];
  for (const range of ranges.toSorted(compareDots)) {
    const last = merged.at(-1);
    const end = last === undefined || last.author !== range.author ? 0 : last.counter + last.length;
    if (range.counter < end) return null;
    if (range.counter === end && last !== undefined) {
      merged[merged.length - 1] = { ...last, length: last.length + range.length };
    } else merged.push(range);
  }
  return merged;
}

/** Splits ranges into the dots that a vector covers and the others. */
export function splitAt(ranges: readonly DotRange[], vector: Vector): { covered: DotRange[]; beyond: DotRange[] } {
  const covered: DotRange[] = [];
  const beyond: DotRange[] = [];
  for (const { author, counter, length } of ranges) {
    const count = Math.max(0, Math.min(length, vector[author]! - counter + 1));
    if (count > 0) covered.push({ author, counter, length: count });
    if (count < length) beyond.push({ author, counter: counter + count, length: length - count });
  }
  return { covered, beyond };
}

/** Yields the dots of `author` in [from, to] that are not in `covered`, which must be normalised. */
export function* gaps(covered: readonly DotRange[], author: number, from: number, to: number): Generator<DotRange> {
  let next = from;
  for (const range of covered) {
    if (range.author !== author || range.counter + range.length <= next) continue;
    if (range.counter > to) break;
    if (range.counter > next) yield { author, counter: next, length: range.counter - next };
    next = range.counter + range.length;
  }
  if (next <= to) yield { author, counter: next, length: to - next + 1 };
}

export function writeDot(writer: ByteWriter, dot: Dot): void {
  writer.varint(dot.author).varint(dot.counter);
}

/** Decodes a dot. Counters begin at 1, so a counter of 0 fails the reader. */
export function readDot(reader: ByteReader, members: number): Dot {
  const dot = { author: reader.varint(members - 1), counter: reader.varint() };
  if (dot.counter === 0) reader.fail();
  return dot;
}

export function writeRange(writer: ByteWriter, range: DotRange): void {
  writeDot(writer, range);
  writer.varint(range.length);
}

export function readRange(reader: ByteReader, members: number): DotRange {
  const { author, counter } = readDot(reader, members);
  const length = reader.varint();
  if (length === 0 || !Number.isSafeInteger(counter + length)) reader.fail();
  return { author, counter, length };
}

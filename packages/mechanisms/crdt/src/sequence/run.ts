import type { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import type { Address } from '../address.ts';
import { readDot, writeDot, type Dot, type DotRange } from '../dots.ts';
import { readContent, writeContent, type Content } from './content.ts';

/** A leaf of the B+ tree in `RunList`. `visible` counts the visible elements of its runs. */
export interface Leaf {
  parent: Branch | null;
  readonly runs: Run[];
  visible: number;
}

/** An inner node of the B+ tree in `RunList`. `visible` counts the visible elements below it. */
export interface Branch {
  parent: Branch | null;
  readonly children: (Leaf | Branch)[];
  visible: number;
}

/**
 * The serialized form of a run: elements of one author with consecutive dots, each the right child of the previous one.
 * - `parent` and `left` give the parent of the first element and its side. A null parent is the start of the sequence.
 * - `key` orders siblings. It is null, meaning the first dot, unless the run has replaced a collected tombstone.
 * - `content` is null for a tombstone.
 */
export interface RunRecord {
  readonly author: number;
  readonly start: number;
  readonly length: number;
  readonly parent: Dot | null;
  readonly left: boolean;
  readonly key: Dot | null;
  readonly content: Content | null;
}

/** The sequence that a run belongs to, as seen by code that finds the run by its dot. `Sequence` implements it. */
export interface RunOwner {
  readonly address: Address;
  readonly isEmpty: boolean;
  cutOut(run: Run, from: number, to: number): Run;
  delete(run: Run, from: number, to: number): void;
  collect(start: Run): void;
}

/** The author of the empty run at the root of a sequence's tree. No writer has this index. */
export const ROOT_AUTHOR = -1;

const NONE: readonly Run[] = [];

/** A run in its sequence's tree and list. Only its first element has left children, only its last has right ones. */
export class Run {
  readonly author: number;
  readonly start: number;
  length: number;
  content: Content | null;
  readonly sequence: RunOwner;
  parent: Run | null = null;
  left = false;
  /** Sort key among siblings. Null means the first dot. */
  key: Dot | null = null;
  lefts: readonly Run[] = NONE;
  rights: readonly Run[] = NONE;
  leaf: Leaf | null = null;
  /** Whether this is a causally stable tombstone, which can get no new children. */
  collectable = false;

  constructor(sequence: RunOwner, author: number, start: number, length: number, content: Content | null) {
    this.sequence = sequence;
    this.author = author;
    this.start = start;
    this.length = length;
    this.content = content;
  }

  get visible(): number {
    return this.content === null ? 0 : this.length;
  }

  /** One past the last counter. */
  get end(): number {
    return this.start + this.length;
  }

  /** Returns the dots of this run with counters in [from, to]. */
  overlap(from: number, to: number): DotRange {
    const counter = Math.max(this.start, from);
    return { author: this.author, counter, length: Math.min(this.end, to + 1) - counter };
  }

  /** Returns the record of this run, without its first `skip` elements. */
  record(skip = 0): RunRecord {
    const { author, start, length, content, key } = this;
    if (skip > 0) {
      const parent = { author, counter: start + skip - 1 };
      const rest = content === null ? null : content.slice(skip);
      return { author, start: start + skip, length: length - skip, parent, left: false, key: null, content: rest };
    }
    return { author, start, length, parent: this.#anchor(), left: this.left, key, content };
  }

  /** Returns the dot of the parent element, or null if the parent is the sequence's root. */
  #anchor(): Dot | null {
    const parent = this.parent!;
    if (parent.author === ROOT_AUTHOR) return null;
    return { author: parent.author, counter: this.left ? parent.start : parent.end - 1 };
  }

  /** Whether this run sorts before a sibling with the given key. */
  precedes(author: number, counter: number): boolean {
    const by = this.key?.author ?? this.author;
    return by < author || (by === author && (this.key?.counter ?? this.start) < counter);
  }

  addChild(child: Run): void {
    child.parent = this;
    const siblings = child.left ? this.lefts : this.rights;
    const grown = siblings.length === 0 ? [child] : siblings.toSpliced(this.rankOf(child), 0, child);
    if (child.left) this.lefts = grown;
    else this.rights = grown;
  }

  /** Returns the number of siblings that sort before `child`, which need not have been added yet. */
  rankOf(child: Run): number {
    const siblings = child.left ? this.lefts : this.rights;
    const [author, counter] = [child.key?.author ?? child.author, child.key?.counter ?? child.start];
    let rank = 0;
    while (rank < siblings.length && siblings[rank]!.precedes(author, counter)) rank++;
    return rank;
  }

  removeChild(child: Run): void {
    if (child.left) this.lefts = this.lefts.filter((other) => other !== child);
    else this.rights = this.rights.filter((other) => other !== child);
  }
}

const LEFT = 1;
const DELETED = 2;
const KEYED = 4;
const AT_START = 8;
/** The parent is the author's previous dot. */
const CHAINED = 16;
/** The parent is the last element of the previous record. */
const FOLLOWS = 32;
/** The author is the same as in the previous record. */
const SAME_AUTHOR = 64;
/** The content is a single UTF-16 code unit. */
const SINGLE = 128;

/** Returns the flags of a record, which mark the fields that the encoding can omit. */
function flagsOf(record: RunRecord, before: RunRecord | null): number {
  const { author, start, parent, left, key, content } = record;
  const isRight = !left && parent !== null;
  const chained = isRight && parent.author === author && parent.counter === start - 1;
  const follows =
    isRight &&
    before !== null &&
    parent.author === before.author &&
    parent.counter === before.start + before.length - 1;
  return (
    (left ? LEFT : 0) |
    (content === null ? DELETED : 0) |
    (key === null ? 0 : KEYED) |
    (parent === null ? AT_START : 0) |
    (chained ? CHAINED : 0) |
    (follows && !chained ? FOLLOWS : 0) |
    (before?.author === author ? SAME_AUTHOR : 0) |
    (typeof content === 'string' && content.length === 1 ? SINGLE : 0)
  );
}

export function writeRuns(writer: ByteWriter, runs: readonly RunRecord[]): void {
  writer.varint(runs.length);
  let before: RunRecord | null = null;
  for (const record of runs) {
    const { author, start, length, parent, key, content } = record;
    const flags = flagsOf(record, before);
    writer.u8(flags);
    if ((flags & SAME_AUTHOR) === 0) writer.varint(author);
    writer.varint(start);
    if (parent !== null && (flags & (CHAINED | FOLLOWS)) === 0) writeDot(writer, parent);
    if (key !== null) writeDot(writer, key);
    if (content === null) writer.varint(length);
    else if ((flags & SINGLE) === 0) writeContent(writer, content);
    else writer.varint((content as string).charCodeAt(0));
    before = record;
  }
}

const MAX_RUNS = 0xffff_ffff;

/** Decodes a list of runs. Fails the reader on an empty run or a noncanonical encoding. */
export function readRuns(reader: ByteReader, members: number, isText: boolean): RunRecord[] {
  let before: RunRecord | null = null;
  return reader.list(MAX_RUNS, () => {
    const flags = reader.u8();
    const record = readRun(reader, members, isText, flags, before);
    const { start, length } = record;
    const isWellFormed =
      flagsOf(record, before) === flags && start > 0 && length > 0 && Number.isSafeInteger(start + length);
    if (!isWellFormed) reader.fail();
    before = record;
    return record;
  });
}

function readRun(
  reader: ByteReader,
  members: number,
  isText: boolean,
  flags: number,
  before: RunRecord | null,
): RunRecord {
  const isSame = (flags & SAME_AUTHOR) !== 0 && before !== null;
  const author = isSame ? before.author : reader.varint(members - 1);
  const start = reader.varint();
  let parent: Dot | null = null;
  if ((flags & CHAINED) !== 0) parent = { author, counter: start - 1 };
  else if ((flags & FOLLOWS) !== 0 && before !== null) {
    parent = { author: before.author, counter: before.start + before.length - 1 };
  } else if ((flags & AT_START) === 0) parent = readDot(reader, members);
  if (parent !== null && parent.counter < 1) reader.fail();
  const key = (flags & KEYED) === 0 ? null : readDot(reader, members);
  let content: Content | null = null;
  if ((flags & SINGLE) !== 0) content = isText ? String.fromCharCode(reader.varint(0xffff)) : '';
  else if ((flags & DELETED) === 0) content = readContent(reader, isText);
  const length = content === null ? reader.varint() : content.length;
  return { author, start, length, parent, left: (flags & LEFT) !== 0, key, content };
}

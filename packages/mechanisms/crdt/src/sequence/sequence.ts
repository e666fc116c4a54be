import { ByteWriter } from '@hypersync/consensus-kit';
import { TEXT, writeAddress, type Address } from '../address.ts';
import { lastOf, type Dot, type DotRange } from '../dots.ts';
import { contentBytes, joinContents, sliceOf, type Content } from './content.ts';
import { seedsOf, type ElementSum, type Seeds } from './element-sum.ts';
import type { RunIndex } from './run-index.ts';
import { RunList } from './run-list.ts';
import { Run, type RunOwner, type RunRecord } from './run.ts';

/** Limits to which a run grows by appending, because every change rewrites its whole record. */
const MAX_RUN_ELEMENTS = 512;
const MAX_RUN_BYTES = 4_096;

/** Splits a visible run into runs within the size limits. */
export function* pieces(run: RunRecord): Generator<RunRecord> {
  const content = run.content!;
  for (let from = 0, to = 0; from < run.length; from = to) {
    let bytes = 0;
    do bytes += typeof content === 'string' ? 1 : content[to]!.length;
    while (++to < run.length && to - from < MAX_RUN_ELEMENTS && bytes < MAX_RUN_BYTES);
    const parent = from === 0 ? run.parent : { author: run.author, counter: run.start + from - 1 };
    yield { ...run, start: run.start + from, length: to - from, parent, content: sliceOf(content, from, to) };
  }
}

/** The index, digest and change callbacks that all sequences of a replica share. */
export interface SequenceContext {
  readonly index: RunIndex;
  readonly sum: ElementSum;
  /** Called when a run is added or changed. */
  touched(run: Run): void;
  /** Called when a run is collected. */
  gone(run: Run): void;
  /** Called when the number of tombstone runs changes. */
  tombstonesChanged(runs: 1 | -1): void;
  /** Called when visible elements are added or, with negative arguments, deleted. */
  grown(sequence: Sequence, elements: number, bytes: number): void;
}

/** An insertion point: the left or right side of a parent element. A null parent is the start of the sequence. */
export interface InsertionPoint {
  readonly parent: Dot | null;
  readonly left: boolean;
}

const START: Dot = { author: -1, counter: 0 };

/**
 * A sequence CRDT. Each element is a left or right child of the neighbor next to which it was inserted, and the
 * in-order traversal gives the sequence (Fugue, Weidner and Kleppmann 2023; the tree comes from RGA, and the two sides
 * correspond to YATA's two origins).
 *
 * The parent of an insertion is always a visible element, so a replica that has seen a deletion never refers to the
 * tombstone. A stable tombstone can therefore be collected if it is a leaf, or if it has one child, which inherits its
 * position and key.
 */
export class Sequence implements RunOwner {
  readonly address: Address;
  readonly isText: boolean;
  readonly #context: SequenceContext;
  readonly #seeds: Seeds;
  readonly #root: Run;
  readonly #list: RunList;

  constructor(address: Address, context: SequenceContext) {
    this.address = address;
    this.isText = address.type === TEXT;
    this.#context = context;
    const name = new ByteWriter();
    writeAddress(name, address);
    this.#seeds = seedsOf(name.finish());
    this.#root = new Run(this, START.author, START.counter, 0, null);
    this.#list = new RunList(this.#root);
  }

  /** Number of visible elements. */
  get length(): number {
    return this.#list.visible;
  }

  /** Whether the sequence has neither elements nor tombstones. */
  get isEmpty(): boolean {
    return this.#root.rights.length === 0;
  }

  /** Returns the insertion point for a new element at `index`. */
  insertionPointAt(index: number): InsertionPoint {
    if (index === 0) {
      const first = this.#list.after(this.#root);
      return first === null ? { parent: null, left: false } : { parent: dotAt(first, 0), left: true };
    }
    const { run, offset } = this.#list.find(index - 1);
    if (offset + 1 < run.length) return { parent: dotAt(run, offset + 1), left: true };
    const next = run.rights.length === 0 ? null : this.#list.after(run);
    if (next !== null && isRightOf(next, run)) return { parent: dotAt(next, 0), left: true };
    return { parent: dotAt(run, offset), left: false };
  }

  /** Returns the dots of `length` visible elements, starting at `index`. */
  dotsAt(index: number, length: number): DotRange[] {
    const ranges: DotRange[] = [];
    const first = this.#list.find(index);
    let [run, offset, rest]: [Run | null, number, number] = [first.run, first.offset, length];
    while (rest > 0 && run !== null) {
      const taken = Math.min(rest, run.length - offset);
      ranges.push({ author: run.author, counter: run.start + offset, length: taken });
      rest -= taken;
      offset = 0;
      if (rest > 0) run = this.#list.after(run);
    }
    return ranges;
  }

  /** Inserts a new run whose parent is present. If `grow` is true, it may be merged into the run that it continues. */
  insert(record: RunRecord, grow: boolean): void {
    const parent = this.#parentOf(record);
    if (grow && this.#grows(parent, record)) return this.#extend(parent, record.content!);
    const { author, start, length, content } = record;
    const run = new Run(this, author, start, length, content);
    run.left = record.left;
    run.key = record.key;
    const rank = parent.rankOf(run);
    if (run.left) {
      const next = parent.lefts[rank];
      this.#list.insertBefore(next === undefined ? parent : leftmost(next), run);
    } else this.#list.insertAfter(rank === 0 ? parent : rightmost(parent.rights[rank - 1]!), run);
    parent.addChild(run);
    this.#context.index.add(run);
    this.#context.touched(run);
    if (content === null) this.#context.tombstonesChanged(1);
    else this.#show(run, content);
  }

  /** Returns the parent run of a record, split so that the parent element is at the edge where the record attaches. */
  #parentOf({ parent, left }: RunRecord): Run {
    if (parent === null) return this.#root;
    const run = this.#context.index.find(parent.author, parent.counter)!;
    const offset = parent.counter - run.start;
    if (left) return offset === 0 ? run : this.#split(run, offset);
    if (offset + 1 < run.length) this.#split(run, offset + 1);
    return run;
  }

  #grows(run: Run, { author, start, left, key, content }: RunRecord): boolean {
    return (
      content !== null &&
      run.content !== null &&
      !left &&
      key === null &&
      run.author === author &&
      run.end === start &&
      run.rights.length === 0 &&
      run.length + content.length <= MAX_RUN_ELEMENTS &&
      (this.isText || contentBytes(run.content) + contentBytes(content) <= MAX_RUN_BYTES)
    );
  }

  #extend(run: Run, content: Content): void {
    const { sum } = this.#context;
    const last = dotAt(run, run.length - 1);
    const next = this.#list.after(run);
    sum.run(1, this.#seeds, run.author, run.end, content, last);
    run.content = joinContents(run.content!, content);
    run.length += content.length;
    if (next !== null) this.#relink(next, last, dotAt(run, run.length - 1));
    this.#list.adjust(run, content.length);
    this.#context.touched(run);
    this.#context.grown(this, content.length, contentBytes(content));
  }

  #show(run: Run, content: Content): void {
    const before = this.#lastBefore(run);
    const next = this.#list.after(run);
    this.#context.sum.run(1, this.#seeds, run.author, run.start, content, before);
    if (next !== null) this.#relink(next, before, dotAt(run, run.length - 1));
    this.#context.grown(this, content.length, contentBytes(content));
  }

  #hide(run: Run, content: Content): void {
    const before = this.#lastBefore(run);
    const next = this.#list.after(run);
    this.#context.sum.run(-1, this.#seeds, run.author, run.start, content, before);
    if (next !== null) this.#relink(next, dotAt(run, run.length - 1), before);
    this.#list.adjust(run, -run.length);
    run.content = null;
    this.#context.tombstonesChanged(1);
    this.#context.touched(run);
    this.#context.grown(this, -content.length, -contentBytes(content));
  }

  #lastBefore(run: Run): Dot {
    const before = this.#list.before(run);
    return before === null ? START : dotAt(before, before.length - 1);
  }

  #relink(run: Run, old: Dot, now: Dot): void {
    const { sum } = this.#context;
    sum.element(-1, this.#seeds, run.author, run.start, run.content!, 0, old);
    sum.element(1, this.#seeds, run.author, run.start, run.content!, 0, now);
  }

  /** Splits a run before element `offset`. Returns the second part, which becomes the right child of the first. */
  #split(run: Run, offset: number): Run {
    const { content, rights } = run;
    const rest = content === null ? null : sliceOf(content, offset);
    const second = new Run(this, run.author, run.start + offset, run.length - offset, rest);
    second.collectable = run.collectable;
    second.rights = rights;
    for (const child of rights) child.parent = second;
    second.parent = run;
    run.rights = [second];
    this.#list.adjust(run, -second.visible);
    run.length = offset;
    if (content === null) this.#context.tombstonesChanged(1);
    else run.content = sliceOf(content, 0, offset);
    this.#list.insertAfter(run, second);
    this.#context.index.add(second);
    this.#context.touched(run);
    this.#context.touched(second);
    return second;
  }

  /** Splits `run` as needed and returns the part with counters in [from, to]. */
  cutOut(run: Run, from: number, to: number): Run {
    const part = run.start < from ? this.#split(run, from - run.start) : run;
    if (part.end > to + 1) this.#split(part, to + 1 - part.start);
    return part;
  }

  /** Turns the elements of `run` with counters in [from, to] into tombstones. */
  delete(run: Run, from: number, to: number): void {
    const part = this.cutOut(run, from, to);
    if (part.content !== null) this.#hide(part, part.content);
  }

  /** Removes a collectable run that has at most one child, and then any ancestors that become removable. */
  collect(start: Run): void {
    let run = start;
    while (run.collectable && run.leaf !== null) {
      const children = run.lefts.length + run.rights.length;
      if (children > 1) return;
      const parent = run.parent!;
      parent.removeChild(run);
      const child = run.lefts[0] ?? run.rights[0];
      if (child !== undefined) {
        child.left = run.left;
        child.key = run.key ?? dotAt(run, 0);
        parent.addChild(child);
        this.#context.touched(child);
      }
      this.#list.remove(run);
      this.#context.index.remove(run);
      this.#context.tombstonesChanged(-1);
      this.#context.gone(run);
      if (child !== undefined) return;
      run = parent;
    }
  }

  content(): Content {
    const parts: Content[] = [];
    for (const { content } of this.#list.runs()) if (content !== null) parts.push(content);
    return this.isText ? parts.join('') : (parts as (readonly Uint8Array[])[]).flat();
  }

  /** Yields all runs, parents before children. */
  *records(): Generator<RunRecord> {
    const pending = [...this.#root.rights].reverse();
    for (let run = pending.pop(); run !== undefined; run = pending.pop()) {
      yield run.record();
      pending.push(...run.rights.toReversed(), ...run.lefts.toReversed());
    }
  }

  /**
   * Returns the visible elements as a minimal chain of right children. Replicas with equal states return equal chains.
   */
  canonical(): RunRecord[] {
    const records: RunRecord[] = [];
    for (const { author, start, length, content } of this.#list.runs()) {
      if (content === null) continue;
      const last = records.at(-1);
      if (last !== undefined && last.author === author && last.start + last.length === start) {
        const joined = joinContents(last.content!, content);
        records[records.length - 1] = { ...last, length: last.length + length, content: joined };
      } else {
        const parent = last === undefined ? null : lastOf({ ...last, counter: last.start });
        records.push({ author, start, length, parent, left: false, key: null, content });
      }
    }
    return records;
  }
}

function dotAt(run: Run, offset: number): Dot {
  return { author: run.author, counter: run.start + offset };
}

/** Whether `next`, the visible run after `run`, is in the right subtree of `run`. */
function isRightOf(next: Run, run: Run): boolean {
  for (let child = next; ;) {
    const parent = child.parent;
    if (parent === null) return false;
    if (!child.left) {
      if (parent === run) return true;
      if (parent.content !== null) return false;
    }
    child = parent;
  }
}

function leftmost(run: Run): Run {
  let found = run;
  while (found.lefts.length > 0) found = found.lefts[0]!;
  return found;
}

function rightmost(run: Run): Run {
  let found = run;
  while (found.rights.length > 0) found = found.rights.at(-1)!;
  return found;
}

import { ByteWriter } from '@hypersync/consensus-kit';
import { TEXT, writeAddress, type Address } from '../address.ts';
import type { Dot, DotRange } from '../dots.ts';
import { contentBytes, joinContents, sliceOf, splitContent, type Content } from './content.ts';
import { seedsOf, type ElementSum, type Seeds } from './element-sum.ts';
import type { RunIndex } from './run-index.ts';
import { RunList } from './run-list.ts';
import { ROOT_AUTHOR, Run, type RunOwner, type RunRecord } from './run.ts';

/** Limits to which a run grows by appending, because every change rewrites its whole record. */
export const MAX_RUN_ELEMENTS = 512;
const MAX_RUN_BYTES = 4_096;

/** Splits a visible run into runs of about `MAX_RUN_BYTES`. */
export function* pieces(run: RunRecord, maxElements: number = MAX_RUN_BYTES): Generator<RunRecord> {
  const { author } = run;
  let { start, parent, left, key } = run;
  for (const content of splitContent(run.content!, maxElements, MAX_RUN_BYTES)) {
    yield { author, start, length: content.length, parent, left, key, content };
    start += content.length;
    parent = { author, counter: start - 1 };
    left = false;
    key = null;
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
  /** Called when a run starts (1) or stops (-1) to count as a visible run or as a tombstone, whichever it is now. */
  counted(run: Run, sign: 1 | -1): void;
  /** Called after visible elements are added (1) or deleted (-1). */
  grown(sequence: Sequence, sign: 1 | -1, content: Content): void;
}

/** An insertion point: the left or right side of a parent element. A null parent is the start of the sequence. */
export interface InsertionPoint {
  readonly parent: Dot | null;
  readonly left: boolean;
}

const START: Dot = { author: ROOT_AUTHOR, counter: 0 };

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

  /**
   * Returns the insertion point for a new element at `index`. The element becomes the left child of its visible
   * successor if that is in the right subtree of its visible predecessor, and otherwise the predecessor's right child.
   * At index 0, the root counts as the predecessor.
   */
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

  /** Returns the dots of `length` visible elements, starting at `index`. It stops after `maxRanges`. */
  dotsAt(index: number, length: number, maxRanges: number = Infinity): DotRange[] {
    const ranges: DotRange[] = [];
    const first = this.#list.find(index);
    let [run, offset, rest]: [Run | null, number, number] = [first.run, first.offset, length];
    while (rest > 0 && run !== null && ranges.length < maxRanges) {
      const taken = Math.min(rest, run.length - offset);
      ranges.push({ author: run.author, counter: run.start + offset, length: taken });
      rest -= taken;
      offset = 0;
      if (rest > 0) run = this.#list.after(run);
    }
    return ranges;
  }

  /** Returns the index of an element, which must be visible. */
  indexOf({ author, counter }: Dot): number {
    const run = this.#context.index.find(author, counter)!;
    return this.#list.indexOf(run) + counter - run.start;
  }

  /** Returns the parts of a range that are visible elements of this sequence. */
  visibleWithin({ author, counter, length }: DotRange): DotRange[] {
    const to = counter + length - 1;
    const runs = this.#context.index.within(author, counter, to);
    return runs.filter((run) => run.sequence === this && run.content !== null).map((run) => run.overlap(counter, to));
  }

  /** Whether `index` lies between the two halves of a surrogate pair. */
  splitsCharacter(index: number): boolean {
    if (!this.isText || index === 0 || index >= this.length) return false;
    const units = [index - 1, index].map((at) => this.#list.find(at));
    return (
      units
        .map(({ run, offset }) => (run.content as string)[offset])
        .join('')
        .codePointAt(0)! > 0xffff
    );
  }

  /**
   * Inserts a new run whose parent is present. If `reshape` is true, a short run may be merged into the one that it
   * continues, and a long one is split.
   */
  insert(record: RunRecord, reshape: boolean): void {
    const isLong = record.content !== null && contentBytes(record.content) > MAX_RUN_BYTES;
    if (reshape && isLong) for (const piece of pieces(record)) this.#place(piece);
    else this.#place(record, { mayExtend: reshape });
  }

  #place(record: RunRecord, { mayExtend } = { mayExtend: false }): void {
    const parent = this.#parentOf(record);
    if (mayExtend && this.#canExtend(parent, record)) return this.#extend(parent, record.content!);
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
    this.#context.counted(run, 1);
    if (content !== null) this.#show(run, content);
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

  #canExtend(run: Run, { author, start, left, key, content }: RunRecord): boolean {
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
    run.content = joinContents([run.content!, content]);
    run.length += content.length;
    if (next !== null) this.#relink(next, last, dotAt(run, run.length - 1));
    this.#list.adjust(run, content.length);
    this.#context.touched(run);
    this.#context.grown(this, 1, content);
  }

  #show(run: Run, content: Content): void {
    const before = this.#lastBefore(run);
    const next = this.#list.after(run);
    this.#context.sum.run(1, this.#seeds, run.author, run.start, content, before);
    if (next !== null) this.#relink(next, before, dotAt(run, run.length - 1));
    this.#context.grown(this, 1, content);
  }

  #hide(run: Run, content: Content): void {
    const before = this.#lastBefore(run);
    const next = this.#list.after(run);
    this.#context.sum.run(-1, this.#seeds, run.author, run.start, content, before);
    if (next !== null) this.#relink(next, dotAt(run, run.length - 1), before);
    this.#list.adjust(run, -run.length);
    this.#context.counted(run, -1);
    run.content = null;
    this.#context.counted(run, 1);
    this.#context.touched(run);
    this.#context.grown(this, -1, content);
  }

  #lastBefore(run: Run): Dot {
    const before = this.#list.before(run);
    return before === null ? START : dotAt(before, before.length - 1);
  }

  /** Updates the digest after the visible predecessor of a run's first element has changed from `old` to `now`. */
  #relink(run: Run, old: Dot, now: Dot): void {
    const { sum } = this.#context;
    sum.run(-1, this.#seeds, run.author, run.start, run.content!, old, 1);
    sum.run(1, this.#seeds, run.author, run.start, run.content!, now, 1);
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
    this.#context.counted(second, 1);
    if (content !== null) run.content = sliceOf(content, 0, offset);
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
      this.#context.counted(run, -1);
      this.#context.gone(run);
      if (child !== undefined) return;
      run = parent;
    }
  }

  /** Returns the visible elements, of which there must be at least one. */
  content(): Content {
    return joinContents(this.contents());
  }

  /** Returns the contents of the visible runs. */
  contents(): Content[] {
    const parts: Content[] = [];
    for (const { content } of this.#list.runs()) if (content !== null) parts.push(content);
    return parts;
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
    const chains: Run[][] = [];
    for (const run of this.#list.runs()) {
      if (run.content === null) continue;
      const last = chains.at(-1)?.at(-1);
      if (last?.author === run.author && last.end === run.start) chains.at(-1)!.push(run);
      else chains.push([run]);
    }
    return chains.map((chain, i) => {
      const { author, start } = chain[0]!;
      const before = chains[i - 1]?.at(-1);
      const parent = before === undefined ? null : dotAt(before, before.length - 1);
      const content = joinContents(chain.map((run) => run.content!));
      return { author, start, length: content.length, parent, left: false, key: null, content };
    });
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

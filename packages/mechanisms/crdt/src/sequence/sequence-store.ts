import type { Address } from '../address.ts';
import type { Dot, DotRange } from '../dots.ts';
import type { ObjectTree } from '../object-tree.ts';
import { contentFootprint, runFootprint, SEQUENCE_BYTES } from '../footprint.ts';
import { contentBytes, type Content } from './content.ts';
import { ElementSum } from './element-sum.ts';
import type { SequencePart } from './placement.ts';
import { RunIndex } from './run-index.ts';
import type { Run, RunOwner, RunRecord } from './run.ts';
import { Sequence, type SequenceContext } from './sequence.ts';

/** All sequences of a replica. */
export class SequenceStore implements SequenceContext {
  readonly index = new RunIndex();
  readonly sum = new ElementSum();
  readonly hasJournal: boolean;
  readonly #tree: ObjectTree;
  readonly #all = new Set<Sequence>();
  readonly #touched = new Set<Run>();
  readonly #gone: Dot[] = [];
  /** Number of tombstone runs collected. */
  collected = 0;
  #elements = 0;
  #tombstones = 0;
  #nonempty = 0;
  #visibleBytes = 0;
  #tombstoneBytes = 0;

  constructor(tree: ObjectTree, hasJournal: boolean) {
    this.#tree = tree;
    this.hasJournal = hasJournal;
  }

  /** Number of visible elements. */
  get elements(): number {
    return this.#elements;
  }

  get runs(): number {
    return this.index.size;
  }

  /** The footprint of the visible elements. */
  get bytes(): number {
    return this.#visibleBytes + SEQUENCE_BYTES * this.#nonempty;
  }

  /** The footprint of the tombstones, and of the sequences that have nothing else. */
  get garbageBytes(): number {
    return this.#tombstoneBytes + SEQUENCE_BYTES * (this.#all.size - this.#nonempty);
  }

  /** Number of tombstone runs. */
  get tombstones(): number {
    return this.#tombstones;
  }

  find({ name, path, type }: Address): Sequence | null {
    return this.#tree.find(name, path)?.sequence(type) ?? null;
  }

  /** Returns the sequence at an address, creating it if necessary. */
  ensure(address: Address): Sequence {
    const found = this.find(address);
    if (found !== null) return found;
    const sequence = new Sequence(address, this);
    this.#tree.hold(sequence);
    this.#all.add(sequence);
    return sequence;
  }

  touched(run: Run): void {
    if (this.hasJournal) this.#touched.add(run);
  }

  gone(run: Run): void {
    this.collected++;
    if (!this.hasJournal) return;
    this.#touched.delete(run);
    this.#gone.push({ author: run.author, counter: run.start });
  }

  counted(run: Run, sign: 1 | -1): void {
    const bytes = sign * runFootprint(run.sequence.address);
    if (run.content === null) {
      this.#tombstones += sign;
      this.#tombstoneBytes += bytes;
    } else this.#visibleBytes += bytes;
  }

  grown({ address, length }: Sequence, sign: 1 | -1, content: Content): void {
    if (length === (sign === 1 ? content.length : 0)) this.#nonempty += sign;
    this.#elements += sign * content.length;
    this.#visibleBytes += sign * contentFootprint(content);
    this.#tree.lengthen(address, sign * content.length, sign * contentBytes(content));
  }

  takeChanges(): { readonly touched: readonly Run[]; readonly gone: readonly Dot[] } {
    const changes = { touched: [...this.#touched], gone: this.#gone.splice(0) };
    this.#touched.clear();
    return changes;
  }

  isVisible({ author, counter }: Dot): boolean {
    return (this.index.find(author, counter)?.content ?? null) !== null;
  }

  /** Deletes the visible elements in `ranges` and returns their dots. Adds the affected objects to `names`. */
  hide(ranges: readonly DotRange[], names: Set<string>): DotRange[] {
    const hidden: DotRange[] = [];
    for (const { author, counter, length } of ranges) {
      const to = counter + length - 1;
      for (const run of this.index.within(author, counter, to)) {
        if (run.content === null) continue;
        hidden.push(run.overlap(counter, to));
        names.add(run.sequence.address.name);
        run.sequence.delete(run, counter, to);
      }
    }
    return hidden;
  }

  visibleWithin(ranges: readonly DotRange[]): DotRange[] {
    return ranges.flatMap(({ author, counter, length }) => {
      const to = counter + length - 1;
      const visible = this.index.within(author, counter, to).filter((run) => run.content !== null);
      return visible.map((run) => run.overlap(counter, to));
    });
  }

  /** Returns the runs, including tombstones, that overlap `ranges`, each trimmed to start within its range. */
  parts(ranges: readonly DotRange[]): SequencePart[] {
    const bySequence = new Map<RunOwner, Map<Run, RunRecord>>();
    for (const { author, counter, length } of ranges) {
      for (const run of this.index.within(author, counter, counter + length - 1)) {
        let records = bySequence.get(run.sequence);
        if (records === undefined) bySequence.set(run.sequence, (records = new Map()));
        if (!records.has(run)) records.set(run, run.record(Math.max(0, counter - run.start)));
      }
    }
    return [...bySequence].map(([{ address }, records]) => ({ address, runs: [...records.values()] }));
  }

  wholes(): SequencePart[] {
    return this.#inOrder().map((sequence) => ({ address: sequence.address, runs: [...sequence.records()] }));
  }

  canonicals(): SequencePart[] {
    const visible = this.#inOrder().filter((sequence) => sequence.length > 0);
    return visible.map((sequence) => ({ address: sequence.address, runs: sequence.canonical() }));
  }

  #inOrder(): Sequence[] {
    return [...this.#all].sort((a, b) => compareAddresses(a.address, b.address));
  }

  /** Marks stable tombstones as collectable and removes those that the tree structure does not need. */
  collect(ranges: readonly DotRange[]): void {
    const marked = this.markCollectable(ranges);
    for (const run of marked) run.sequence.collect(run);
    const owners: Set<RunOwner> = this.#all;
    for (const { sequence } of marked) {
      if (!sequence.isEmpty || !owners.delete(sequence)) continue;
      this.#tree.drop(sequence.address);
    }
  }

  markCollectable(ranges: readonly DotRange[]): Run[] {
    const marked: Run[] = [];
    for (const { author, counter, length } of ranges) {
      const to = counter + length - 1;
      for (const run of this.index.within(author, counter, to)) {
        if (run.content !== null) continue;
        const part = run.sequence.cutOut(run, counter, to);
        part.collectable = true;
        marked.push(part);
      }
    }
    return marked;
  }

  collectable(): DotRange[] {
    const runs = [...this.index.all()].filter((run) => run.collectable);
    return runs.map(({ author, start, length }) => ({ author, counter: start, length }));
  }
}

function compareAddresses(a: Address, b: Address): number {
  const keys = (address: Address): readonly string[] => [address.name, ...address.path];
  const [left, right] = [keys(a), keys(b)];
  for (let i = 0; i < Math.min(left.length, right.length); i++) {
    if (left[i] !== right[i]) return left[i]! < right[i]! ? -1 : 1;
  }
  return left.length - right.length || a.type - b.type;
}

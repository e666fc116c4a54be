import {
  ByteWriter,
  invariant,
  type StateWriter,
  type Vector,
  covers,
  joinVectors,
  type SortedKeys,
  writeVector,
  zeroVector,
} from '@hypersync/consensus-kit';
import { rangeOfDot, type Delta } from './delta.ts';
import { compareDots, gaps, includesDot, normalised, type Dot, type DotRange } from './dots.ts';
import { isImportRecord, isReset, type Entry } from './entry.ts';
import { TombstoneTracker } from './sequence/tombstone-tracker.ts';
import { EntrySum, toHex } from './entry-sum.ts';
import { COLLECTION_BYTES, entryFootprint } from './footprint.ts';
import { ObjectTree, type ObjectNode } from './object-tree.ts';

import { placementOf, type Placement, type SequencePart } from './sequence/placement.ts';
import type { Run } from './sequence/run.ts';
import { SequenceStore } from './sequence/sequence-store.ts';

/**
 * The effect of a join, to be persisted, logged and delivered: the irredundant part of the delta (Enes et al. 2019).
 */
export interface Change {
  readonly added: readonly Entry[];
  readonly removed: readonly Entry[];
  /** New sequence elements, including those that arrived as tombstones. */
  readonly inserted: readonly DotRange[];
  /** Sequence elements that were visible before the join and are now deleted. */
  readonly deleted: readonly DotRange[];
  /** Names of the objects that changed. */
  readonly names: ReadonlySet<string>;
}

/**
 * The state of one replica: live entries, sequences, and a version vector as causal context (Almeida, Shoker, Baquero
 * 2018, section 7). A dot that the context covers but that has no entry was removed, so only sequences need tombstones.
 * Every mutation, including a removal, uses a dot, so the visible state depends only on the vector.
 */
export class ReplicaState {
  #vector: Vector;
  /** Live entries per author by counter. */
  #live = new Map<number, Map<number, Entry>>();
  #tree = new ObjectTree();
  #sequences: SequenceStore;
  #garbage = new TombstoneTracker();
  #size = 0;
  #bytes = 0;
  /** The resets of counters, by the writer whose shares they are for. */
  readonly #resets = new Map<string, Set<Entry>>();
  readonly #importRecords = new Set<Entry>();
  /** The footprint of the resets and import records. */
  #bookkeepingBytes = 0;
  readonly #sum = new EntrySum();
  #root: string | null = null;

  /** @param journal Whether to record changed runs for `takeRunChanges`. */
  constructor(members: number, journal: 'journal' | 'no journal' = 'no journal') {
    this.#vector = zeroVector(members);
    this.#sequences = new SequenceStore(this.#tree, journal === 'journal');
  }

  get vector(): Vector {
    return this.#vector;
  }

  /** Number of live entries and visible elements. */
  get size(): number {
    return this.#size + this.#sequences.elements;
  }

  /** Number of sequence runs, including tombstones. */
  get runs(): number {
    return this.#sequences.runs;
  }

  /** The footprint of the visible state. */
  get bytes(): number {
    return this.#bytes + this.#sequences.bytes + COLLECTION_BYTES * this.#tree.collections;
  }

  /** The footprint of tombstones, resets and import records. */
  get garbageBytes(): number {
    return this.#bookkeepingBytes + this.#sequences.garbageBytes;
  }

  /** The names that have a value, in the order of a scan. */
  get keys(): Pick<SortedKeys, 'from'> {
    return this.#tree.keys;
  }

  /** Returns the resets for a writer's shares, sorted by dot. */
  resetsFor(writer: number): Entry[] {
    return [...(this.#resets.get(String(writer)) ?? [])].sort(compareDots);
  }

  importRecords(): Entry[] {
    return [...this.#importRecords];
  }

  /**
   * Status counters. `entries` includes the visible sequence elements. `runs` includes the `tombstones`, and
   * `collected` counts the tombstone runs collected since startup.
   */
  counters(): Readonly<Record<string, number>> {
    const { elements, collected } = this.#sequences;
    return {
      entries: this.size,
      elements,
      runs: this.runs,
      tombstones: this.tombstones,
      collected,
      garbageBytes: this.garbageBytes,
    };
  }

  /** Number of tombstone runs. */
  get tombstones(): number {
    return this.#sequences.tombstones;
  }

  /** Whether the dot is a live entry or a visible element. */
  has(dot: Dot): boolean {
    return this.get(dot) !== undefined || this.#sequences.isVisible(dot);
  }

  get(dot: Dot): Entry | undefined {
    return this.#live.get(dot.author)?.get(dot.counter);
  }

  /** Returns the node at a name and field path, or null if there is none. */
  node(name: string, path: readonly string[] = []): ObjectNode | null {
    return this.#tree.find(name, path);
  }

  names(): string[] {
    return this.#tree.names();
  }

  /** Returns all live entries, sorted by dot. */
  entries(): Entry[] {
    const authors = [...this.#live.keys()].sort((a, b) => a - b);
    return authors.flatMap((author) => [...this.#live.get(author)!.values()].sort(compareDots));
  }

  entriesWithin(ranges: readonly DotRange[]): Entry[] {
    const entries: Entry[] = [];
    for (const { author, counter, length } of ranges) {
      for (const entry of inRange(this.#live.get(author), counter - 1, counter + length - 1)) entries.push(entry);
    }
    return entries;
  }

  /** Returns the dots of the live entries and visible elements in these ranges. */
  aliveWithin(ranges: readonly DotRange[]): DotRange[] {
    return [...this.entriesWithin(ranges).map(rangeOfDot), ...this.#sequences.visibleWithin(ranges)];
  }

  /** Returns the entries and runs to send to a replica that lacks these dots. */
  lookUp(ranges: readonly DotRange[]): { entries: Entry[]; parts: SequencePart[] } {
    return { entries: this.entriesWithin(ranges).sort(compareDots), parts: this.#sequences.parts(ranges) };
  }

  /** True when the delta-merging condition holds. */
  accepts(delta: Delta): boolean {
    return covers(this.#vector, delta.base);
  }

  /**
   * Joins a delta: a dot survives if both sides have it, or if one has it and the other has not seen it. The join is
   * commutative, associative and idempotent. The caller must check `accepts` first.
   * @returns The change, or null, with the state untouched, if the parent of an element is missing.
   */
  join(delta: Delta): Change | null {
    invariant(covers(this.#vector, delta.base), 'a delta is joined after its causes', {
      base: delta.base,
      vector: this.#vector,
    });
    const placement = placementOf(delta.parts, this.#vector, this.#sequences.index, (address) =>
      this.#sequences.find(address),
    );
    if (placement === null) return null;
    const added = delta.entries.filter((entry) => !includesDot(this.#vector, entry));
    const { removed, hidden } = this.#removedBy(delta);
    const names = new Set<string>();
    // Adding first keeps the node of an overwritten key in the index.
    for (const entry of added) this.#add(entry);
    for (const entry of removed) this.#remove(entry);
    // Only visible changes count. A new reset is visible if the counter has a value, which the reset may change.
    for (const entry of removed) if (!isReset(entry) && !isImportRecord(entry)) names.add(entry.name);
    for (const entry of added) {
      if (isImportRecord(entry)) continue;
      if (!isReset(entry) || this.node(entry.name, entry.path)!.has(entry.type)) names.add(entry.name);
    }
    const inserted = this.#insertRuns(placement, names, { reshape: true });
    const deleted = this.#sequences.hide(hidden, names);
    this.#vector = joinVectors(this.#vector, delta.upTo);
    this.#root = null;
    const dead = placement.filter(({ record }) => record.content === null).map(({ record }) => dotsOfRun(record));
    this.#garbage.track([...deleted, ...dead], this.#vector);
    return { added, removed, inserted, deleted, names };
  }

  #insertRuns(
    placement: readonly Placement[],
    names: Set<string>,
    { reshape }: { readonly reshape: boolean },
  ): DotRange[] {
    return placement.map(({ address, record }) => {
      this.#sequences.ensure(address).insert(record, reshape);
      if (record.content !== null) names.add(address.name);
      return dotsOfRun(record);
    });
  }

  /** Returns the dots that the delta has seen but does not hold, and the local entries among them. */
  #removedBy(delta: Delta): { readonly removed: Entry[]; readonly hidden: DotRange[] } {
    const { since, upTo, entries, parts, kept } = delta;
    const hidden: DotRange[] = [...delta.removed];
    let alive: readonly DotRange[] | null = null;
    for (let author = 0; author < since.length; author++) {
      const [from, to] = [since[author]!, Math.min(upTo[author]!, this.#vector[author]!)];
      if (from >= to) continue;
      alive ??= normalised([...entries.map(rangeOfDot), ...parts.flatMap(visibleDots), ...kept]) ?? [];
      for (const gap of gaps(alive, author, from + 1, to)) hidden.push(gap);
    }
    return { removed: this.entriesWithin(hidden), hidden };
  }

  #add(entry: Entry): void {
    if (!this.#live.has(entry.author)) this.#live.set(entry.author, new Map());
    this.#live.get(entry.author)!.set(entry.counter, entry);
    if (isReset(entry)) this.#resets.set(entry.field, (this.#resets.get(entry.field) ?? new Set<Entry>()).add(entry));
    if (isImportRecord(entry)) this.#importRecords.add(entry);
    else this.#tree.add(entry);
    this.#account(1, entry);
  }

  #remove(entry: Entry): void {
    this.#live.get(entry.author)!.delete(entry.counter);
    if (isReset(entry)) this.#resets.get(entry.field)!.delete(entry);
    if (isImportRecord(entry)) this.#importRecords.delete(entry);
    else this.#tree.remove(entry);
    this.#account(-1, entry);
  }

  #account(sign: 1 | -1, entry: Entry): void {
    this.#size += sign;
    if (isReset(entry) || isImportRecord(entry)) this.#bookkeepingBytes += sign * entryFootprint(entry);
    else this.#bytes += sign * entryFootprint(entry);
    this.#sum.update(sign, entry);
  }

  /** Collects the causally stable tombstones (see `TombstoneTracker`). Affected runs are recorded in the journal. */
  collectGarbage(known: Vector, heard: Vector, exposed: Vector = zeroVector(known.length)): void {
    const stable = this.#garbage.takeStable({ known, heard, exposed });
    if (stable.length > 0) this.#sequences.collect(stable);
  }

  /** Whether any tombstones are waiting for causal stability. */
  get hasGarbage(): boolean {
    return this.#garbage.waiting > 0;
  }

  /** Returns the runs added or changed since the last call, and the first dots of those removed. */
  takeRunChanges(): { readonly touched: readonly Run[]; readonly gone: readonly Dot[] } {
    return this.#sequences.takeChanges();
  }

  /** Loads a saved state. Returns false if the parent of a run is missing. */
  restore(vector: Vector, entries: readonly Entry[], parts: readonly SequencePart[]): boolean {
    const placement = placementOf(parts, this.#vector, this.#sequences.index, (address) =>
      this.#sequences.find(address),
    );
    if (placement === null) return false;
    this.#root = null;
    for (const entry of entries) this.#add(entry);
    this.#insertRuns(placement, new Set(), { reshape: false }); // do not merge runs: each has its own record on disk
    this.#vector = vector;
    const dead = placement.filter(({ record }) => record.content === null).map(({ record }) => dotsOfRun(record));
    this.#garbage.track(dead, vector);
    this.#sequences.takeChanges();
    return true;
  }

  /** Returns a hex digest of the visible state and the vector. Equal states have equal roots. */
  root(): string {
    this.#root ??= this.#computeRoot();
    return this.#root;
  }

  #computeRoot(): string {
    const writer = new ByteWriter().string('hypersync/crdt/root/2');
    writeVector(writer, this.#vector);
    this.#sum.writeTo(writer);
    this.#sequences.sum.writeTo(writer);
    return toHex(writer.hash());
  }

  /** Returns the full state as a delta, including tombstones. */
  whole(): Delta {
    return { ...this.#nothing(), entries: this.entries(), parts: this.#sequences.wholes() };
  }

  /** Returns the visible state as a canonical delta, with flat sequences and no tombstones. */
  canonical(): Delta {
    return { ...this.#nothing(), entries: this.entries(), parts: this.#sequences.canonicals() };
  }

  #nothing(): Delta {
    const zero = zeroVector(this.#vector.length);
    return { since: zero, base: zero, upTo: this.#vector, entries: [], parts: [], kept: [], removed: [] };
  }

  /** Writes the garbage collection state, which `whole` does not cover. */
  writeTo(state: StateWriter): void {
    this.#garbage.writeTo(state);
    state.data(this.#sequences.collectable().map(({ author, counter, length }) => [author, counter, length]));
  }

  clone(): ReplicaState {
    const copy = new ReplicaState(this.#vector.length, this.#sequences.hasJournal ? 'journal' : 'no journal');
    copy.restore(this.#vector, this.entries(), this.#sequences.wholes());
    copy.#garbage = this.#garbage.clone();
    copy.#sequences.collected = this.#sequences.collected;
    copy.#sequences.markCollectable(this.#sequences.collectable());
    copy.#root = this.#root;
    return copy;
  }
}

function dotsOfRun({ author, start, length }: { author: number; start: number; length: number }): DotRange {
  return { author, counter: start, length };
}

function visibleDots({ runs }: SequencePart): DotRange[] {
  return runs.filter(({ content }) => content !== null).map(dotsOfRun);
}

/** Yields the entries with a counter in (from, to]. Scans the range or the map, whichever is smaller. */
function* inRange(live: ReadonlyMap<number, Entry> | undefined, from: number, to: number): Generator<Entry> {
  if (live === undefined) return;
  if (to - from < live.size) {
    for (let counter = from + 1; counter <= to; counter++) {
      const entry = live.get(counter);
      if (entry !== undefined) yield entry;
    }
  } else {
    for (const entry of live.values()) if (entry.counter > from && entry.counter <= to) yield entry;
  }
}

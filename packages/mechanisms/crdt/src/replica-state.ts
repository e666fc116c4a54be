import {
  ByteWriter,
  invariant,
  type StateWriter,
  type Vector,
  covers,
  joinVectors,
  sha256,
  writeVector,
  zeroVector,
} from '@hypersync/consensus-kit';
import { rangeOfDot, type Delta } from './delta.ts';
import { compareDots, gaps, includesDot, normalised, type Dot, type DotRange } from './dots.ts';
import { digestNumber, entryBytes, writeEntry, type Entry } from './entry.ts';
import { TombstoneTracker } from './tombstone-tracker.ts';
import { toHex } from './hex.ts';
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

const MODULUS = 1n << 256n;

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
  /** Sum of the entry digests modulo 2^256 (AdHash, Bellare and Micciancio 1997): order-independent and incremental. */
  #sum = 0n;
  /** Changes not yet included in `#sum`. */
  #unsummed = { added: new Set<Entry>(), removed: [] as Entry[] };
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

  /** Approximate encoded size of the entries and runs. */
  get bytes(): number {
    return this.#bytes + this.#sequences.bytes;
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
      stateBytes: this.bytes,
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

  /**
   * Looks up dot ranges. Returns their live dots (`alive`), and the entries and runs to send to a replica without them.
   */
  lookUp(ranges: readonly DotRange[]): { alive: DotRange[]; entries: Entry[]; parts: SequencePart[] } {
    const entries: Entry[] = [];
    for (const { author, counter, length } of ranges) {
      entries.push(...inRange(this.#live.get(author), counter - 1, counter + length - 1));
    }
    const alive = [...entries.map(rangeOfDot), ...this.#sequences.visibleWithin(ranges)];
    return { alive, entries: entries.sort(compareDots), parts: this.#sequences.parts(ranges) };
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
    for (const entry of removed) names.add(this.#remove(entry).name);
    for (const entry of added) names.add(this.#add(entry).name);
    const inserted = this.#insertRuns(placement, names, true);
    const deleted = this.#sequences.hide(hidden, names);
    this.#vector = joinVectors(this.#vector, delta.upTo);
    this.#root = null;
    const dead = placement.filter(({ record }) => record.content === null).map(({ record }) => dotsOfRun(record));
    this.#garbage.track([...deleted, ...dead], this.#vector);
    return { added, removed, inserted, deleted, names };
  }

  #insertRuns(placement: readonly Placement[], names: Set<string>, grow: boolean): DotRange[] {
    return placement.map(({ address, record }) => {
      this.#sequences.ensure(address).insert(record, grow);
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
      hidden.push(...gaps(alive, author, from + 1, to));
    }
    const removed: Entry[] = [];
    for (const { author, counter, length } of hidden) {
      removed.push(...inRange(this.#live.get(author), counter - 1, counter + length - 1));
    }
    return { removed, hidden };
  }

  #add(entry: Entry): Entry {
    let live = this.#live.get(entry.author);
    if (live === undefined) this.#live.set(entry.author, (live = new Map()));
    live.set(entry.counter, entry);
    this.#tree.nodeFor(entry).add(entry);
    this.#size++;
    this.#bytes += entryBytes(entry);
    this.#unsummed.added.add(entry);
    return entry;
  }

  #remove(entry: Entry): Entry {
    const live = this.#live.get(entry.author)!;
    live.delete(entry.counter);
    if (live.size === 0) this.#live.delete(entry.author);
    this.#tree.nodeFor(entry).remove(entry);
    this.#size--;
    this.#bytes -= entryBytes(entry);
    if (!this.#unsummed.added.delete(entry)) this.#unsummed.removed.push(entry);
    return entry;
  }

  /** Collects the causally stable tombstones (see `TombstoneTracker`). Affected runs are recorded in the journal. */
  collectGarbage(known: Vector, heard: Vector): void {
    const takeStable = this.#garbage.takeStable(known, heard);
    if (takeStable.length > 0) this.#sequences.collect(takeStable);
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
    this.#insertRuns(placement, new Set(), false); // do not merge runs: each has its own record on disk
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
    for (const entry of this.#unsummed.added) this.#sum = (this.#sum + entryDigest(entry)) % MODULUS;
    for (const entry of this.#unsummed.removed) this.#sum = (this.#sum + MODULUS - entryDigest(entry)) % MODULUS;
    this.#unsummed = { added: new Set(), removed: [] };
    const writer = new ByteWriter().string('hypersync/crdt/root/2');
    writeVector(writer, this.#vector);
    this.#sequences.sum.writeTo(writer.string(this.#sum.toString(16)));
    return toHex(sha256(writer.finish()));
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
    copy.#sum = this.#sum;
    copy.#unsummed = { added: new Set(this.#unsummed.added), removed: [...this.#unsummed.removed] };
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

function entryDigest(entry: Entry): bigint {
  const writer = new ByteWriter(64 + entry.payload.length);
  writeEntry(writer, entry);
  return digestNumber(writer.finish());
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

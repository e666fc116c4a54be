import { type StateWriter, type Vector, covers } from '@hypersync/consensus-kit';
import { firstWhere } from '../binary-search.ts';
import { rangeOfDot, type Delta } from '../delta.ts';
import { normalised, type DotRange } from '../dots.ts';
import type { Change, ReplicaState } from '../replica-state.ts';

/** One join: the dots that it added and removed, and the resulting vector. */
interface Step {
  readonly after: Vector;
  readonly added: readonly DotRange[];
  readonly removed: readonly DotRange[];
}

/**
 * The delta-interval buffer of algorithm 2 (Almeida, Shoker, Baquero 2018): recent changes, so that a slightly lagging
 * peer gets a small delta. It holds only dots, because the payloads are in the state. It is volatile and bounded, and a
 * peer that is behind its start gets the full state.
 */
export class DeltaLog {
  readonly #maxDots: number;
  #start: Vector;
  #steps: Step[] = [];
  #dots = 0;

  /** @param start The current vector of the state. */
  constructor(start: Vector, maxDots: number) {
    this.#start = start;
    this.#maxDots = maxDots;
  }

  /** Size of the log. A range of dots counts as one. */
  get dots(): number {
    return this.#dots;
  }

  record(change: Change, after: Vector): void {
    const added = change.added.map(rangeOfDot).concat(change.inserted);
    const removed = change.removed.map(rangeOfDot).concat(change.deleted);
    const step = { after, added, removed };
    this.#steps.push(step);
    this.#dots += sizeOf(step);
    // Dropping an eighth at once spares each later write the cost of moving the array.
    if (this.#dots > this.#maxDots) this.#forgetWhile(() => this.#dots > (7 / 8) * this.#maxDots);
  }

  /** Drops the steps covered by `known`, a vector that all members have reached. */
  prune(known: Vector): void {
    this.#forgetWhile((oldest) => covers(known, oldest.after));
  }

  #forgetWhile(test: (oldest: Step) => boolean): void {
    let count = 0;
    for (const step of this.#steps) {
      if (!test(step)) break;
      this.#start = step.after;
      this.#dots -= sizeOf(step);
      count++;
    }
    if (count > 0) this.#steps.splice(0, count);
  }

  /**
   * Returns the delta for a replica with vector `theirs`. `whole` is true if the log is too short and the delta
   * describes the full state. Either way, it has payloads only for dots that the replica has not seen.
   */
  missing(state: ReplicaState, theirs: Vector): { readonly delta: Delta; readonly whole: boolean } {
    const upTo = state.vector;
    const base = upTo.map((counter, i) => Math.min(counter, theirs[i]!));
    const { entries, parts } = state.lookUp(rangesBetween(base, upTo));
    const zero = upTo.map(() => 0);
    if (!covers(base, this.#start)) {
      const kept = normalised(state.aliveWithin(rangesBetween(zero, base)))!;
      return { delta: { since: zero, base, upTo, entries, parts, kept, removed: [] }, whole: true };
    }
    const first = firstWhere(this.#steps, ({ after }) => !covers(base, after));
    const since = first === 0 ? this.#start : this.#steps[first - 1]!.after;
    const steps = this.#steps.slice(first);
    const seen = steps.flatMap((step) => within(step.added, since, base));
    const kept = normalised(state.aliveWithin(seen))!;
    const removed = normalised(steps.flatMap((step) => within(step.removed, zero, since)))!;
    return { delta: { since, base, upTo, entries, parts, kept, removed }, whole: false };
  }

  clone(): DeltaLog {
    const copy = new DeltaLog(this.#start, this.#maxDots);
    copy.#steps = [...this.#steps];
    copy.#dots = this.#dots;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#start, this.#dots]);
    state.list(this.#steps, (writer, step) => {
      const dots = (list: readonly DotRange[]) =>
        list.map(({ author, counter, length }) => [author, counter, length] as const);
      writer.data([step.after, dots(step.added), dots(step.removed)]);
    });
  }
}

/** The extra 1 accounts for the step's vector. */
const sizeOf = (step: Step): number => 1 + step.added.length + step.removed.length;

/** Returns the dots in (`from`, `to`]. */
export function rangesBetween(from: Vector, to: Vector): DotRange[] {
  const ranges: DotRange[] = [];
  for (let author = 0; author < to.length; author++) {
    const length = to[author]! - from[author]!;
    if (length > 0) ranges.push({ author, counter: from[author]! + 1, length });
  }
  return ranges;
}

/** Clips ranges to (`from`, `to`]. */
function within(ranges: readonly DotRange[], from: Vector, to: Vector): DotRange[] {
  const parts: DotRange[] = [];
  for (const { author, counter, length } of ranges) {
    const first = Math.max(counter, from[author]! + 1);
    const last = Math.min(counter + length - 1, to[author]!);
    if (first <= last) parts.push({ author, counter: first, length: last - first + 1 });
  }
  return parts;
}

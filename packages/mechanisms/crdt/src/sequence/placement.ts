import type { Vector } from '@hypersync/consensus-kit';
import type { Dot } from '../dots.ts';
import type { Address } from '../address.ts';
import { firstWhere } from '../binary-search.ts';
import { sliceOf } from './content.ts';
import type { RunIndex } from './run-index.ts';
import type { RunRecord } from './run.ts';
import type { Sequence } from './sequence.ts';

/** Runs of one sequence. */
export interface SequencePart {
  readonly address: Address;
  readonly runs: readonly RunRecord[];
}

/** A run to insert and its sequence. */
export interface Placement {
  readonly address: Address;
  readonly record: RunRecord;
}

interface Pending extends Placement {
  readonly part: SequencePart;
  children: readonly Pending[];
}

/** Returns the suffix of a record that `vector` does not cover, or null if it covers all of it. */
export function unseen(record: RunRecord, vector: Vector): RunRecord | null {
  const { author, start, length, content } = record;
  const skip = vector[author]! + 1 - start;
  if (skip <= 0) return record;
  if (skip >= length) return null;
  const parent = { author, counter: start + skip - 1 };
  const rest = content === null ? null : sliceOf(content, skip);
  return { author, start: start + skip, length: length - skip, parent, left: false, key: null, content: rest };
}

/**
 * Returns the new records, parents before children, or null if a parent is missing. A correct member always sends the
 * parents that the receiver may be missing.
 */
export function placementOf(
  parts: readonly SequencePart[],
  vector: Vector,
  index: RunIndex,
  sequenceAt: (address: Address) => Sequence | null,
): readonly Placement[] | null {
  const pending: Pending[] = [];
  for (const part of parts) {
    for (const each of part.runs) {
      const record = unseen(each, vector);
      if (record !== null) pending.push({ address: part.address, record, part, children: [] });
    }
  }
  if (pending.length === 0) return pending;
  const isHere = ({ address, record: { parent } }: Pending): boolean => {
    const holder = parent === null ? null : index.find(parent.author, parent.counter);
    return parent === null || (holder !== null && holder.sequence === sequenceAt(address));
  };
  if (pending.length === 1) return isHere(pending[0]!) ? pending : null;
  const sorted = pending.toSorted((a, b) => a.record.author - b.record.author || a.record.start - b.record.start);
  const ready: Pending[] = [];
  for (const each of pending) {
    const parent = each.record.parent;
    const above = parent === null ? null : holderOf(sorted, parent);
    if (above !== null && above.part === each.part) above.children = above.children.concat(each);
    else if (above === null && isHere(each)) ready.push(each);
    else return null;
  }
  for (let i = 0; i < ready.length; i++) for (const child of ready[i]!.children) ready.push(child);
  return ready.length === pending.length ? ready : null; // otherwise the parents form a cycle
}

function holderOf(sorted: readonly Pending[], dot: Dot): Pending | null {
  const found =
    sorted[firstWhere(sorted, ({ record }) => (record.author - dot.author || record.start - dot.counter) > 0) - 1];
  const holds = found?.record.author === dot.author && dot.counter < found.record.start + found.record.length;
  return holds ? found : null;
}

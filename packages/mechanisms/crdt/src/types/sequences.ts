import type { MutationOf } from '../mutation.ts';
import type { Sequence } from '../sequence/sequence.ts';
import { ValueList } from '../sequence/value-list.ts';
import type { CrdtValue } from '../value.ts';
import type { Plan } from './plan.ts';

type SequenceMutation = MutationOf<'text'> | MutationOf<'list'>;

/** Plans a mutation of a text or list. Indexes refer to the local state. Returns null if one is out of range. */
export function planSequence(sequence: Sequence | null, mutation: SequenceMutation): Plan | null {
  const length = sequence?.length ?? 0;
  if (mutation.action === 'clear') return { remove: length === 0 ? [] : sequence!.dotsAt(0, length) };
  if (!isUpTo(mutation.index, length)) return null;
  if (mutation.action === 'delete') {
    if (!isUpTo(mutation.length, length - mutation.index)) return null;
    return { remove: mutation.length === 0 ? [] : sequence!.dotsAt(mutation.index, mutation.length) };
  }
  const content = mutation.type === 'text' ? mutation.text : ValueList.of(mutation.values);
  if (content.length === 0) return { remove: [] }; // an empty run has no valid encoding
  const point = sequence?.insertionPointAt(mutation.index) ?? { parent: null, left: false };
  return { insert: { point, content }, remove: [] };
}

/** Whether the value is an integer from 0 to `max`. */
function isUpTo(value: number, max: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= max;
}

export function sequenceValue(sequence: Sequence): CrdtValue {
  const content = sequence.content();
  return typeof content === 'string' ? { type: 'text', text: content } : { type: 'list', values: content.values() };
}

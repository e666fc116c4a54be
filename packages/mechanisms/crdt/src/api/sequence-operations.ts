/** @file Edits of texts and lists, whose indexes refer to the client's view. */
import { LIST, tagOf, TEXT, type LeafTag } from '../address.ts';
import { admit } from '../admission.ts';
import { lastOf, type DotRange } from '../dots.ts';
import { Refusal, removalOf } from '../edit.ts';
import type { Mutation } from '../mutation.ts';
import type { Sequence } from '../sequence/sequence.ts';
import {
  bareContext,
  captureContext,
  findView,
  lengthOf,
  seenOf,
  sliceRanges,
  withOwnDots,
  withSplice,
} from './context.ts';
import type { Context, View } from './context.ts';
import type { Operation, Subject } from './operation.ts';

/** An append without a context lists only this many ranges, so that its cost does not grow with the sequence. */
const RANGES_AFTER_APPEND = 64;

const SPLITS_CHARACTER = new Refusal(
  'invalid',
  'The edit would split a character. Indexes count UTF-16 code units, of which an emoji has two or more.',
);

/** Inserts at `index`, or at the end if it is undefined. */
export function insertion(
  subject: Subject,
  index: number | undefined,
  content: string | readonly Uint8Array[],
): Operation | Refusal {
  const { state, author, key, path, context } = subject;
  const type = typeof content === 'string' ? TEXT : LIST;
  const view = context === null ? null : requireView(context, path, type, index ?? 0);
  if (view instanceof Refusal) return view;
  return {
    plan() {
      const sequence = findSequence(subject, type);
      const at =
        context === null || view === null
          ? (index ?? sequence?.length ?? 0)
          : currentIndex(context, view, sequence, index ?? view.length);
      if (at instanceof Refusal) return at;
      if (sequence?.splitsCharacter(at) === true) return SPLITS_CHARACTER;
      const mutation: Mutation =
        typeof content === 'string'
          ? { type: 'text', action: 'insert', index: at, text: content }
          : { type: 'list', action: 'insert', index: at, values: content };
      return admit(state, key, { path, mutation }, author);
    },
    contextAfter(applied) {
      const length = Math.min(content.length, applied.last);
      const dots = { author: applied.author, counter: applied.last + 1 - length, length };
      if (context !== null && view !== null)
        return withSplice(withOwnDots(context, state, dots), view, index ?? view.length, 0, [dots]);
      if (index === undefined) return captureContext(state, key, path, RANGES_AFTER_APPEND);
      // By the time of a retry, the insertion may no longer be where the client expects it.
      return isAt(findSequence(subject, type), dots, index) ? captureContext(state, key, path) : bareContext(state);
    },
  };
}

/** Deletes `length` elements from `index` on. Both numbers refer to the view in the client's context. */
export function deletion(
  subject: Subject,
  typeName: 'text' | 'list',
  index: number,
  length: number,
): Operation | Refusal {
  const { state, path, context } = subject;
  if (context === null) return new Refusal('invalid', 'A delete by index needs the context of a read with object.get.');
  const type = tagOf(typeName) as LeafTag;
  const view = requireView(context, path, type, index + length);
  if (view instanceof Refusal) return view;
  return {
    plan() {
      const sequence = findSequence(subject, type);
      if (sequence === null) return removalOf([]);
      const ranges = rangesOf(context, view, sequence);
      if (ranges instanceof Refusal) return ranges;
      const remove = sliceRanges(ranges, index, index + length).flatMap((range) => sequence.visibleWithin(range));
      const edges =
        remove.length === 0 ? [] : [sequence.indexOf(remove[0]!), sequence.indexOf(lastOf(remove.at(-1)!)) + 1];
      return edges.some((edge) => sequence.splitsCharacter(edge)) ? SPLITS_CHARACTER : removalOf(remove);
    },
    contextAfter({ author, last }) {
      return withSplice(withOwnDots(context, state, { author, counter: last, length: 1 }), view, index, length, []);
    },
  };
}

function findSequence({ state, key, path }: Subject, type: LeafTag): Sequence | null {
  const sequence = state.node(key, path)?.sequence(type) ?? null;
  return sequence?.length === 0 ? null : sequence;
}

/** Returns the client's view, which must have at least `end` elements. */
function requireView(context: Context, path: readonly string[], type: LeafTag, end: number): View | Refusal {
  const name = type === TEXT ? 'text' : 'list';
  const view = findView(context, path, type);
  if (view === null)
    return new Refusal('invalid', `The context does not describe this ${name}. Read it with object.get and its path.`);
  if (end <= view.length) return view;
  return new Refusal(
    'invalid',
    `The edit reaches index ${end}, but the context has seen a ${name} of length ${view.length}.`,
  );
}

/**
 * Returns the dots of a view's elements. A view that was too large to list its dots can be resolved only while none of
 * its elements has been deleted.
 */
function rangesOf(context: Context, view: View, sequence: Sequence): readonly DotRange[] | Refusal {
  const ranges = view.ranges ?? seenOf(context, sequence.dotsAt(0, sequence.length));
  if (lengthOf(ranges) === view.length) return ranges;
  return new Refusal(
    'invalid',
    'Elements have been deleted since this context, which is too short to locate them. Read the key again.',
  );
}

/** Translates an index of the view: the result is right after the nearest earlier element that still exists. */
function currentIndex(context: Context, view: View, sequence: Sequence | null, index: number): number | Refusal {
  if (sequence === null) return 0;
  const ranges = rangesOf(context, view, sequence);
  if (ranges instanceof Refusal) return ranges;
  for (const range of sliceRanges(ranges, 0, index).reverse()) {
    const survivor = sequence.visibleWithin(range).at(-1);
    if (survivor !== undefined) return sequence.indexOf(lastOf(survivor)) + 1;
  }
  return 0;
}

function isAt(sequence: Sequence | null, dots: DotRange, index: number): boolean {
  if (sequence === null || lengthOf(sequence.visibleWithin(dots)) < dots.length) return false;
  return sequence.indexOf(dots) === index && sequence.indexOf(lastOf(dots)) === index + dots.length - 1;
}

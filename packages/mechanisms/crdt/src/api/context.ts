/** @file What a client has seen of a key. A context is self-contained, so it needs no tombstones at any member. */
import { raised, type Vector } from '@hypersync/consensus-kit';
import type { LeafTag } from '../address.ts';
import { firstWhere } from '../binary-search.ts';
import { compareDots, lastOf, normalised, splitAt, type DotRange } from '../dots.ts';
import { isEntry } from '../object-tree.ts';
import type { ReplicaState } from '../replica-state.ts';
import type { Sequence } from '../sequence/sequence.ts';

/** The most dot ranges that a context lists for its sequences, and for its own edits. */
export const MAX_RANGES = 32_768;

/** A text or list as a client has seen it. */
export interface View {
  readonly path: readonly string[];
  readonly type: LeafTag;
  readonly length: number;
  /** The dots of its elements in order, or null if there are too many ranges. */
  readonly ranges: readonly DotRange[] | null;
}

/** What a client has seen of one key: the state that it read, and its own edits since then. */
export interface Context {
  /** The state that was read. */
  readonly vector: Vector;
  /** The normalised dots of the client's edits since. */
  readonly own: readonly DotRange[];
  /** Covers the read and all those edits. */
  readonly needs: Vector;
  readonly views: readonly View[];
  /** At and below this path, a sequence without a view was empty. Null if there is no such path. */
  readonly scope: readonly string[] | null;
}

/** Returns the context of a state, without any sequences. */
export function bareContext({ vector }: ReplicaState): Context {
  return { vector, own: [], needs: vector, views: [], scope: null };
}

/**
 * Returns the context of reading the object at a path. The views share a budget of `maxRanges`, toward which their
 * paths count too. If the budget runs out before the last sequence, the context has no `scope`, so that the omitted
 * sequences are not taken for empty.
 */
export function captureContext(
  state: ReplicaState,
  key: string,
  path: readonly string[],
  maxRanges: number = MAX_RANGES,
): Context {
  const views: View[] = [];
  let room = maxRanges;
  for (const part of state.node(key, path)?.everything() ?? []) {
    if (isEntry(part)) continue;
    if (room <= 0) return { ...bareContext(state), views };
    const view = viewOf(part, room);
    views.push(view);
    room -= (view.ranges?.length ?? 1) + view.path.join().length;
  }
  return { ...bareContext(state), views, scope: path };
}

function viewOf(sequence: Sequence, maxRanges: number): View {
  const { address, length } = sequence;
  const ranges = sequence.dotsAt(0, length, maxRanges + 1);
  return {
    path: address.path,
    type: address.type,
    length,
    ranges: ranges.length > maxRanges ? null : coalesced(ranges),
  };
}

/** Returns the client's view of a sequence, or null if the context does not describe it. */
export function findView({ views, scope }: Context, path: readonly string[], type: LeafTag): View | null {
  const view = views.find(
    (each) => each.type === type && each.path.length === path.length && startsWith(path, each.path),
  );
  return view ?? (scope !== null && startsWith(path, scope) ? { path, type, length: 0, ranges: [] } : null);
}

export function startsWith(path: readonly string[], prefix: readonly string[]): boolean {
  return prefix.every((field, depth) => path[depth] === field);
}

/** Returns the dots among `ranges` that the context has seen, in the same order. */
export function seenOf({ vector, own }: Context, ranges: readonly DotRange[]): DotRange[] {
  return ranges.flatMap((range) => {
    const { covered, beyond } = splitAt([range], vector);
    for (const rest of beyond) {
      const first = firstWhere(own, (each) => compareDots(lastOf(each), rest) >= 0);
      const end = firstWhere(own, (each) => compareDots(each, lastOf(rest)) > 0);
      for (const each of own.slice(first, end)) {
        const counter = Math.max(each.counter, rest.counter);
        const last = Math.min(lastOf(each).counter, lastOf(rest).counter);
        covered.push({ author: rest.author, counter, length: last + 1 - counter });
      }
    }
    return covered;
  });
}

/**
 * Adds the dots of the client's edit to its context. If they follow the context's vector without a gap, the vector is
 * raised. Otherwise a raised vector would cover writes that the client has not seen, so the dots go into `own`, which
 * keeps only the ranges that are still live, up to `MAX_RANGES`.
 */
export function withOwnDots(context: Context, state: ReplicaState, dots: DotRange): Context {
  const { author, counter: last } = lastOf(dots);
  const needs = raised(context.needs, author, last);
  if (dots.counter <= context.vector[author]! + 1)
    return { ...context, needs, vector: raised(context.vector, author, last) };
  const live = context.own.filter((range) => state.aliveWithin([range]).length > 0).slice(1 - MAX_RANGES);
  return { ...context, needs, own: normalised([...live, dots]) ?? live };
}

/** Replaces `count` elements of a view, from `index` on, with others. */
export function withSplice(
  context: Context,
  view: View,
  index: number,
  count: number,
  inserted: readonly DotRange[],
): Context {
  const length = view.length - count + lengthOf(inserted);
  const { ranges: before } = view;
  const after =
    before &&
    coalesced([...sliceRanges(before, 0, index), ...inserted, ...sliceRanges(before, index + count, view.length)]);
  const ranges = after !== null && after.length <= MAX_RANGES ? after : null;
  return { ...context, views: [...context.views.filter((other) => other !== view), { ...view, length, ranges }] };
}

/** Returns the number of dots in the ranges. */
export function lengthOf(ranges: readonly DotRange[]): number {
  return ranges.reduce((sum, { length }) => sum + length, 0);
}

/** Returns the dots with an index in [from, to). */
export function sliceRanges(ranges: readonly DotRange[], from: number, to: number): DotRange[] {
  const sliced: DotRange[] = [];
  let index = 0;
  for (const { author, counter, length } of ranges) {
    const start = Math.max(0, from - index);
    const end = Math.min(length, to - index);
    if (start < end) sliced.push({ author, counter: counter + start, length: end - start });
    index += length;
  }
  return sliced;
}

/** Merges neighbors with consecutive dots. */
function coalesced(ranges: readonly DotRange[]): DotRange[] {
  const merged: DotRange[] = [];
  for (const range of ranges) {
    const last = merged.at(-1);
    const continues = last?.author === range.author && last.counter + last.length === range.counter;
    if (continues) merged[merged.length - 1] = { ...last, length: last.length + range.length };
    else merged.push(range);
  }
  return merged;
}

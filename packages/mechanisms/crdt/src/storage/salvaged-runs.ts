/** @file Repeats the edits of a text or list after the damage in a former log. */
import { firstWhere } from '../binary-search.ts';
import type { Dot } from '../dots.ts';
import { removalOf } from '../edit.ts';
import type { Replica } from '../replica.ts';
import { unseen, type SequencePart } from '../sequence/placement.ts';
import type { RunRecord } from '../sequence/run.ts';

/** A place just before or after an element. A null parent is the start of the sequence. */
type Anchor = Pick<RunRecord, 'parent' | 'left'>;

/**
 * A run that no member has, with the first dot of its repetition. A tombstone is not repeated, so its children use its
 * anchor.
 */
interface Repeated {
  readonly run: RunRecord;
  readonly anchor: Anchor;
  readonly first: Dot | null;
}

/**
 * Inserts the former writers' runs in the order in which they were written, each next to its parent. A run whose
 * parent is lost, or was deleted by another member, goes to the end. The deletions follow, because they hide parents.
 */
export function repeatRuns(replica: Replica, { address, runs }: SequencePart, former: readonly number[]): void {
  const { state } = replica;
  const lost = runs.flatMap((run) => (former.includes(run.author) ? (unseen(run, state.vector) ?? []) : []));
  const repeated: Repeated[] = [];
  for (const run of lost.sort((a, b) => a.author - b.author || a.start - b.start)) {
    const anchor = translate(run, repeated);
    const { self: author } = replica.writers;
    const first = run.content === null ? null : { author, counter: state.vector[author]! + 1 };
    repeated.push({ run, anchor, first });
    if (run.content === null) continue;

    const sequence = state.node(address.name, address.path)?.sequence(address.type) ?? null;
    const { parent, left } = anchor;
    let index = parent === null ? 0 : (sequence?.length ?? 0);
    if (parent !== null && state.has(parent)) index = sequence!.indexOf(parent) + (left ? 0 : 1);
    const point = sequence?.insertionPointAt(index) ?? { parent: null, left: false };
    replica.commit({ entries: [], insertions: [{ address, point, content: run.content }], remove: [] });
  }

  for (const { author, start, length, content } of runs) {
    const deleted = content === null ? state.aliveWithin([{ author, counter: start, length }]) : [];
    if (deleted.length > 0) replica.commit(removalOf(deleted));
  }
}

/**
 * Deletes a former writer's run whose tombstone was collected, which happens at once if no other member has the run.
 * If it was only the first part of a run, the collection has also rewritten the part that follows.
 * @param next The start of the next run that the later records have changed.
 */
export function repeatCollection(replica: Replica, start: Dot, next: Dot | undefined): void {
  const { state } = replica;
  const run = state.lookUp([{ ...start, length: 1 }]).parts[0]?.runs[0];
  if (run === undefined || run.content === null) return;
  const length = Math.min(run.length, next?.author === start.author ? next.counter - start.counter : Infinity);
  replica.commit(removalOf([{ ...start, length }]));
}

/** Returns the anchor of a run in terms of the repeated runs, which are sorted by their original dots. */
function translate({ parent, left }: Anchor, repeated: readonly Repeated[]): Anchor {
  if (parent === null) return { parent, left };
  const holder =
    repeated[firstWhere(repeated, ({ run }) => (run.author - parent.author || run.start - parent.counter) > 0) - 1];
  if (holder?.run.author !== parent.author || parent.counter >= holder.run.start + holder.run.length)
    return { parent, left };
  const { run, anchor, first } = holder;
  return first === null ? anchor : { parent: { ...first, counter: first.counter + parent.counter - run.start }, left };
}

import { raised, type Rejection, type Vector } from '@hypersync/consensus-kit';
import { TOP_LEVEL, type Address } from './address.ts';
import type { Delta } from './delta.ts';
import { normalised, type DotRange } from './dots.ts';
import type { Entry, NewEntry } from './entry.ts';
import type { Content } from './sequence/content.ts';
import type { SequencePart } from './sequence/placement.ts';
import type { InsertionPoint } from './sequence/sequence.ts';

/** New elements for a text or list, and the place where they go. */
export interface Insertion {
  readonly address: Address;
  readonly point: InsertionPoint;
  readonly content: Content;
}

/** A local write before it has dots. */
export interface Edit {
  readonly entries: readonly NewEntry[];
  readonly insertions: readonly Insertion[];
  /** Live dots, each at most once. */
  readonly remove: readonly DotRange[];
  /** The amount, if the edit adds to a counter. */
  readonly amount?: number;
}

/** Why a request is rejected. */
export class Refusal {
  readonly reason: Rejection;
  readonly detail: string | undefined;

  constructor(reason: Rejection, detail?: string) {
    this.reason = reason;
    this.detail = detail;
  }
}

/** Returns an edit that only removes these dots. */
export function removalOf(remove: readonly DotRange[]): Edit {
  return { entries: [], insertions: [], remove };
}

/** Gives an edit the author's next dots: one per entry and element, and at least one. */
export function deltaOfEdit(edit: Edit, base: Vector, author: number): Delta {
  const first = base[author]! + 1;
  const entries = edit.entries.map(({ type, name, path, field, payload }, i): Entry => {
    return {
      author,
      counter: first + i,
      type,
      name,
      path: path.length === 0 ? TOP_LEVEL : path.slice(),
      field,
      payload,
    };
  });
  const parts: SequencePart[] = [];
  let start = first + entries.length;
  for (const { address, point, content } of edit.insertions) {
    const { parent, left } = point;
    parts.push({ address, runs: [{ author, start, length: content.length, parent, left, key: null, content }] });
    start += content.length;
  }
  const upTo = raised(base, author, Math.max(first, start - 1));
  return { since: base, base, upTo, entries, parts, kept: [], removed: normalised(edit.remove)! };
}

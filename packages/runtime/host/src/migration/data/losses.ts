/** @file Finds the data that another mechanism cannot hold as it is. */
import { isUtf8 } from 'node:buffer';
import type { Descriptor, StateEntry, TypedValue } from '@hypersync/interface';
import { DEFAULT_KEY } from '@hypersync/state';

/**
 * - `siblings`: concurrent values of a key, of which only one is kept.
 * - `types`: typed values, which become plain values.
 * - `events`: retained events, which subscribers can no longer read.
 * - `keys`: keys that are dropped.
 */
export const LOSS_KINDS = ['siblings', 'types', 'events', 'keys'] as const;

export type LossKind = (typeof LOSS_KINDS)[number];

/** A key with the start of its last few values, before and after a migration. */
export interface LossExample {
  readonly key: string;
  readonly before: readonly string[];
  readonly after: readonly string[];
}

/** The data of one kind that a migration drops or changes. */
export interface DataLoss {
  readonly kind: LossKind;
  readonly count: number;
  readonly examples: readonly LossExample[];
}

/** The mechanisms of the current and the next epoch. */
export interface Move {
  readonly from: Descriptor;
  readonly to: Descriptor;
  /** Whether the mechanism stays, but drops its events or, if it has none, its state. */
  readonly resets?: boolean;
}

export const MAX_EXAMPLES = 3;
const EXAMPLE_VALUES = 4;
const EXAMPLE_CHARACTERS = 40;

export const hasEvents = ({ operations }: Descriptor): boolean => operations.includes('publish');

/** Whether the move can lose data, so that the state must be inspected. */
export function mayLoseData({ from, to, resets = false }: Move): boolean {
  if (from.id === to.id) return resets;
  return to.guarantee === 'approximate' || from.guarantee === 'causal' || from.guarantee === 'convergent';
}

/** Whether a key does not arrive as it is. */
export function isAffected(entry: StateEntry, move: Move): boolean {
  return Object.values(countsIn(entry, move)).some((count) => count > 0);
}

/** Counts what the move does to these entries. Only the keys that `mayShow` admits become examples. */
export function countLosses(
  entries: readonly StateEntry[],
  move: Move,
  mayShow: (key: string) => boolean = () => false,
): readonly DataLoss[] {
  const losses = LOSS_KINDS.map((kind) => ({ kind, count: 0, examples: [] as LossExample[] }));
  for (const entry of entries) {
    const counts = countsIn(entry, move);
    for (const loss of losses) {
      const count = counts[loss.kind] ?? 0;
      loss.count += count;
      if (count > 0 && loss.examples.length < MAX_EXAMPLES && mayShow(entry.key))
        loss.examples.push(exampleOf(entry, move));
    }
  }
  return losses.filter(({ count }) => count > 0);
}

/** Words a loss for a list. It names no key or value, because errors are logged. */
export function describeLoss({ kind, count }: DataLoss): string {
  const counted = (noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
  switch (kind) {
    case 'siblings':
      return `${counted('sibling')} (a key keeps only one of its concurrent values)`;
    case 'types':
      return `the types of ${counted('value')}`;
    case 'events':
      return `the history of ${counted('event')}`;
    case 'keys':
      return counted('key');
  }
}

function countsIn({ key, values }: StateEntry, move: Move): Partial<Record<LossKind, number>> {
  const { from, to, resets = false } = move;
  const dropsAll = to.guarantee === 'approximate' || (resets && !hasEvents(from));
  // A single event arrives as the value of the default key.
  if (hasEvents(from) && key === DEFAULT_KEY) return dropsAll || values.length > 1 ? { events: values.length } : {};
  if (dropsAll) return { keys: 1 };
  return {
    siblings: values.length - keptOf(values, to).length,
    types: values.filter(({ type }) => type !== undefined).length,
  };
}

function keptOf(values: readonly TypedValue[], to: Descriptor): readonly TypedValue[] {
  if (to.guarantee === 'approximate') return [];
  return to.guarantee === 'causal' || hasEvents(to) ? values : values.slice(-1);
}

function exampleOf({ key, values }: StateEntry, { to, resets = false }: Move): LossExample {
  const shown = values.slice(-EXAMPLE_VALUES);
  return {
    key,
    before: shown.map(({ type, value }) => (type === undefined ? preview(value) : `${type} ${preview(value)}`)),
    after: resets ? [] : keptOf(shown, to).map(({ value }) => preview(value)),
  };
}

function preview(value: Uint8Array): string {
  if (!isUtf8(value)) return `(${value.length} bytes)`;
  const text = Buffer.from(value.subarray(0, 4 * EXAMPLE_CHARACTERS + 1)).toString();
  return text.length > EXAMPLE_CHARACTERS ? `${text.slice(0, EXAMPLE_CHARACTERS).toWellFormed()}...` : text;
}

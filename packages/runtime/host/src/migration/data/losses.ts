/** @file Finds the data that another mechanism cannot hold as it is. */
import { isUtf8 } from 'node:buffer';
import type { Descriptor, StateEntry, TypedValue } from '@hypersync/interface';
import { DEFAULT_KEY } from '@hypersync/state';
import { commitsLocally } from '../../epoch-kinds/kind-of.ts';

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
  /** Why it is lost, if that does not follow from the kind. */
  readonly reason?: string;
}

/** The mechanisms of the current and the next epoch. */
export interface MechanismChange {
  readonly from: Descriptor;
  readonly to: Descriptor;
  /** Whether the mechanism stays, but drops its events or, if it has none, its state. */
  readonly resets?: boolean;
  /** Whether the members keep their logs although they seal the epoch. */
  readonly keepsLogs?: boolean;
}

export const MAX_EXAMPLES = 3;
const EXAMPLE_VALUES = 4;
const EXAMPLE_CHARACTERS = 40;

/** Whether a mechanism lets clients publish events. */
export const hasEvents = ({ operations }: Descriptor): boolean => operations.includes('publish');

/**
 * Whether {@link countLosses} can find anything. Members of all releases must agree on these two functions,
 * because they decide with them whether a sealed epoch moves to the next mechanism.
 */
export function mayLoseData({ from, to, resets = false }: MechanismChange): boolean {
  if (from.id === to.id) return resets;
  return to.guarantee === 'approximate' || commitsLocally(from);
}

/** Whether the migration drops or changes a key. */
export function isAffected(entry: StateEntry, change: MechanismChange): boolean {
  return Object.values(countsIn(entry, change)).some((count) => count > 0);
}

/** Counts what the migration does to these entries. Only the keys that `mayShow` admits become examples. */
export function countLosses(
  entries: readonly StateEntry[],
  change: MechanismChange,
  mayShow: (key: string) => boolean = () => false,
): readonly DataLoss[] {
  const losses = LOSS_KINDS.map((kind) => ({ kind, count: 0, examples: [] as LossExample[] }));
  for (const entry of entries) {
    const counts = countsIn(entry, change);
    for (const loss of losses) {
      const count = counts[loss.kind] ?? 0;
      loss.count += count;
      if (count > 0 && loss.examples.length < MAX_EXAMPLES && mayShow(entry.key))
        loss.examples.push(exampleOf(entry, change));
    }
  }
  return losses.filter(({ count }) => count > 0);
}

/** Whether the next mechanism takes the default key for its events, and so cannot hold it as a key. */
export const takesKeyForEvents = ({ from, to }: MechanismChange): boolean => hasEvents(to) && !hasEvents(from);

/** Returns the loss of the default key to a mechanism with events. */
export function lossOfDefaultKey(values: readonly TypedValue[], isShown: boolean): DataLoss {
  return {
    kind: 'keys',
    count: 1,
    examples: isShown ? [{ key: DEFAULT_KEY, before: previews(values), after: [] }] : [],
    reason: `the key "${DEFAULT_KEY}" becomes an event, which later events displace`,
  };
}

/** Returns the loss of events that are still retained, but that a read no longer returns. */
export function lossOfOldEvents(count: number): DataLoss {
  const reason = 'after this seal, the next epoch gets only those that a read returns';
  return { kind: 'events', count, examples: [], reason };
}

/**
 * Describes a loss as an item of a list. The text names no key or value of the application's choice, because errors are
 * logged.
 */
export function describeLoss({ kind, count, reason }: DataLoss): string {
  const counted = (noun: string): string =>
    `${count} ${noun}${count === 1 ? '' : 's'}${reason === undefined ? '' : ` (${reason})`}`;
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

function countsIn({ key, values }: StateEntry, change: MechanismChange): Partial<Record<LossKind, number>> {
  const { from, to, resets = false } = change;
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

function exampleOf({ key, values }: StateEntry, { to, resets = false }: MechanismChange): LossExample {
  const shown = values.slice(-EXAMPLE_VALUES);
  return {
    key,
    before: previews(values),
    after: resets ? [] : keptOf(shown, to).map(({ value }) => preview(value)),
  };
}

function previews(values: readonly TypedValue[]): readonly string[] {
  const shown = values.slice(-EXAMPLE_VALUES);
  return shown.map(({ type, value }) => (type === undefined ? preview(value) : `${type} ${preview(value)}`));
}

function preview(value: Uint8Array): string {
  if (!isUtf8(value)) return `(${value.length} bytes)`;
  const text = Buffer.from(value.subarray(0, 4 * EXAMPLE_CHARACTERS + 1)).toString();
  return text.length > EXAMPLE_CHARACTERS ? `${text.slice(0, EXAMPLE_CHARACTERS).toWellFormed()}...` : text;
}

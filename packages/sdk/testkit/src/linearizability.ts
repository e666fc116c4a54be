import { searchOrder, type Model } from './lincheck/search.ts';
import type { HistoryEntry } from './simulator/options.ts';

/** A sequential specification whose states are strings. */
export type SequentialModel = Model<CheckedOperation, string>;

/** An operation as passed to a `SequentialModel`. */
export interface CheckedOperation {
  readonly id: number;
  readonly kind: 'write' | 'read';
  readonly values: readonly string[];
  readonly call: number;
  /** Infinity if the operation never returned. It may then take effect at any later time, or never. */
  readonly return: number;
}

/** The result of `checkLinearizable`. */
export type LinearizabilityVerdict =
  | { readonly ok: true }
  | {
      readonly ok: false;
      readonly key: string;
      readonly explanation: string;
      /** True if the search reached its limit without a verdict. */
      readonly gaveUp: boolean;
    };

/** The default limit on search states per key. A history with a few concurrent clients needs some thousands. */
const MAX_STATES = 2_000_000;

/** The specification of a register. A read returns the last written value, or nothing before the first write. */
export const REGISTER: SequentialModel = {
  initial: '',
  step(state, { kind, values }) {
    if (kind === 'write') return values[0] ?? '';
    return (values[0] ?? '') === state ? state : null;
  },
};

/**
 * Checks whether a history is linearizable with respect to `model`. Each key is checked separately, because
 * linearizability is local (Herlihy and Wing 1990). Failed operations and reads that never returned are ignored.
 */
export function checkLinearizable(
  history: readonly HistoryEntry[],
  model: SequentialModel = REGISTER,
  maxStates: number = MAX_STATES,
): LinearizabilityVerdict {
  const relevant = history.filter(
    (entry) => entry.outcome === 'ok' || (entry.outcome === 'unknown' && entry.kind === 'write'),
  );
  for (const [key, entries] of Map.groupBy(relevant, (entry) => entry.key)) {
    const needed = model === REGISTER ? withoutUnseenWrites(entries) : entries;
    const operations = needed.map((entry) => ({
      id: entry.id,
      kind: entry.kind,
      values: entry.values,
      call: entry.call,
      return: entry.return ?? Number.POSITIVE_INFINITY,
    }));
    const { verdict, order } = searchOrder(operations, model, { maxStates });
    if (verdict === 'gave-up')
      return {
        ok: false,
        key,
        gaveUp: true,
        explanation: `The search for key "${key}" reached no verdict within ${maxStates} states.`,
      };
    if (verdict === 'none') {
      const ids = order.map((position) => operations[position]!.id);
      return { ok: false, key, gaveUp: false, explanation: explain(key, operations, ids) };
    }
  }
  return { ok: true };
}

/**
 * Drops register writes that never returned and were never read. They may not have happened, and only enlarge the
 * search.
 */
function withoutUnseenWrites(entries: readonly HistoryEntry[]): readonly HistoryEntry[] {
  const seen = new Set(entries.filter((entry) => entry.kind === 'read').map((entry) => entry.values[0]));
  return entries.filter((entry) => entry.return !== null || seen.has(entry.values[0]));
}

/**
 * Returns true for operations that must be linearizable: writes, reads through the log, and `linearizable` or `lease`
 * reads.
 */
export function isStrong(entry: Pick<HistoryEntry, 'level'>): boolean {
  return entry.level === null || entry.level === 'linearizable' || entry.level === 'lease';
}

/** Describes the first operation that could not be ordered, and lists the operations that overlap it. */
function explain(key: string, operations: readonly CheckedOperation[], ordered: readonly number[]): string {
  const placed = new Set(ordered);
  const open = operations.filter((operation) => !placed.has(operation.id)).toSorted((a, b) => a.return - b.return);
  const first = open[0]!;
  const near = operations
    .filter((operation) => operation.return >= first.call - 1 && operation.call <= first.return)
    .toSorted((a, b) => a.call - b.call)
    .slice(-12);
  const lines = near.map((operation) => {
    const end = Number.isFinite(operation.return) ? String(operation.return) : '?';
    const mark = placed.has(operation.id) ? ' ' : '!';
    return `  ${mark} ${operation.kind} ${operation.values.join(', ') || 'nothing'} (operation ${operation.id}) in [${operation.call}, ${end}] us`;
  });
  const tail = ordered.slice(-8).join(', ');
  return `The operations on key "${key}" are not linearizable. The longest valid order ends with operations ${tail || 'none'}, and operation ${first.id} cannot come next:\n${lines.join('\n')}`;
}

import type { CodedOperation, KeyHistory } from './key-history.ts';
import { searchOrder } from './search.ts';

/** Operations on one key that have no linearization. */
export interface Counterexample {
  readonly key: string;
  /** The minimized operations, sorted by call time. Those that return after the violation have no return time. */
  readonly operations: readonly CodedOperation[];
  /** The longest valid prefix of an order, as indexes into `operations`. `state` describes the state after it. */
  readonly order: readonly number[];
  readonly state: string;
}

/**
 * Limits on search states for one candidate and for the whole minimization. An operation is kept if a limit is reached
 * before it is shown to be unnecessary.
 */
const MAX_STATES = 50_000;
const MAX_STATES_IN_ALL = 500_000;

/**
 * Minimizes a non-linearizable history. It finds the shortest failing prefix and then removes unnecessary operations.
 * Only reads and writes that no remaining operation observes are removed. A linearization of the whole history would
 * also order the remainder, so the result proves the violation by itself.
 */
export function minimizeCounterexample(history: KeyHistory, expired: () => boolean): Counterexample {
  let left = MAX_STATES_IN_ALL;
  const isBroken = (operations: readonly CodedOperation[]): boolean => {
    if (left <= 0 || expired()) return false;
    const found = searchOrder(operations, history.model, { maxStates: Math.min(left, MAX_STATES), expired });
    left -= found.states + operations.length;
    return found.verdict === 'none';
  };
  let operations = shortestFailingPrefix(history.operations, isBroken);
  for (let before = Number.POSITIVE_INFINITY; operations.length < before;) {
    before = operations.length;
    // Remove reads first, because a write can be removed only after all its readers.
    operations = removeInChunks(operations, (one) => one.kind === 'read' || one.mismatched, isBroken);
    operations = removeInChunks(operations, () => true, isBroken);
  }
  const byCall = operations.toSorted((a, b) => a.call - b.call);
  const { order } = searchOrder(byCall, history.model, { maxStates: MAX_STATES });
  const state = order.reduce((at, position) => history.model.step(at, byCall[position]!) ?? at, history.model.initial);
  return { key: history.key, operations: byCall, order, state: history.describe(state) };
}

/**
 * Bisects for the earliest time at which the history is not linearizable. Operations that return later become pending.
 */
function shortestFailingPrefix(
  operations: readonly CodedOperation[],
  isBroken: (operations: readonly CodedOperation[]) => boolean,
): readonly CodedOperation[] {
  const returns = operations
    .map((operation) => operation.return)
    .filter(Number.isFinite)
    .sort((a, b) => a - b);
  let [low, high] = [-1, returns.length - 1];
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (isBroken(until(operations, returns[middle]!))) high = middle;
    else low = middle;
  }
  const prefix = until(operations, returns[high] ?? Number.POSITIVE_INFINITY);
  return isBroken(prefix) ? prefix : operations;
}

function until(operations: readonly CodedOperation[], time: number): readonly CodedOperation[] {
  return operations
    .filter((operation) => operation.call <= time)
    .map((operation) =>
      operation.return <= time ? operation : { ...operation, return: Number.POSITIVE_INFINITY, mismatched: false },
    )
    .filter((operation) => operation.kind !== 'read' || Number.isFinite(operation.return));
}

/** Removes as many operations that satisfy `isCandidate` as possible, in chunks of decreasing size. */
function removeInChunks(
  operations: readonly CodedOperation[],
  isCandidate: (operation: CodedOperation) => boolean,
  isBroken: (operations: readonly CodedOperation[]) => boolean,
): readonly CodedOperation[] {
  let kept = operations;
  for (let size = Math.ceil(kept.length / 2); ; size = Math.ceil(size / 2)) {
    for (let end = kept.length; end > 0; end -= size) {
      const run = kept.slice(Math.max(0, end - size), end);
      const rest = removeUnobserved(kept, new Set(run.filter(isCandidate)));
      if (rest.length < kept.length && isBroken(rest)) kept = rest;
    }
    if (size <= 1) return kept;
  }
}

/** Removes the operations in `taken`, except those that a remaining operation observes. */
function removeUnobserved(
  operations: readonly CodedOperation[],
  taken: Set<CodedOperation>,
): readonly CodedOperation[] {
  for (;;) {
    const rest = operations.filter((one) => !taken.has(one));
    const seen = [...taken].filter((one) => !isUnobserved(one, rest));
    if (seen.length === 0) return rest;
    for (const one of seen) taken.delete(one);
  }
}

/** Returns true if removing the operation cannot make the rest non-linearizable. */
function isUnobserved(operation: CodedOperation, rest: readonly CodedOperation[]): boolean {
  if (operation.kind === 'read' || operation.mismatched) return true;
  // A failed comparison isCandidate be the only visible effect of a write.
  if (rest.some(({ mismatched }) => mismatched)) return false;
  if (operation.kind === 'append') return !rest.some((one) => dependsOnAppend(one, operation));
  return !rest.some((one) => one.kind === 'append' || sees(one, operation.value));
}

/** Returns true if the operation's result contains, or isCandidate depend on, the appended value. */
function dependsOnAppend({ kind, recorded }: CodedOperation, append: CodedOperation): boolean {
  if (kind === 'cas') return true;
  if (kind !== 'read') return false;
  const { output } = recorded;
  const { value } = append.recorded;
  if (Array.isArray(output)) return output.some((one) => JSON.stringify(one) === JSON.stringify(value));
  return typeof output === 'string' && (typeof value !== 'string' || output.includes(value));
}

function sees({ kind, value, from }: CodedOperation, written: number): boolean {
  return (kind === 'read' && value === written) || (kind === 'cas' && from === written);
}

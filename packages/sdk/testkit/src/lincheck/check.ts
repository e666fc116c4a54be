import type { RecordedOperation } from './history.ts';
import { byKey, type KeyHistory } from './key-history.ts';
import { minimizeCounterexample, type Counterexample } from './minimize.ts';
import { searchOrder } from './search.ts';

/** The limits at which `checkHistory` gives up. */
export interface CheckLimits {
  /** Polled periodically. Returning true aborts the check. */
  readonly expired: () => boolean;
  /**
   * The maximum number of search states per key. A search state is a set of ordered operations and a model state.
   * @default 5000000
   */
  readonly maxStates?: number;
}

/** The result of `checkHistory`. */
export interface HistoryVerdict {
  readonly verdict: 'linearizable' | 'not-linearizable' | 'undecided';
  readonly operations: number;
  readonly keys: number;
  /** The keys that are not linearizable. `open` lists the keys that were undecided when the check ended. */
  readonly broken: readonly string[];
  readonly open: readonly string[];
  /** A counterexample for the first key in `broken`. */
  readonly counterexample: Counterexample | null;
}

const MAX_STATES = 5_000_000;
/** The limit on search states per key in the first round. It grows by `FACTOR` in each further round. */
const FIRST_ROUND = 10_000;
const FACTOR = 10;

/**
 * Checks whether a history is linearizable. Keys are checked separately, in rounds of increasing effort, so that an
 * easy violation is found even if other keys are hard. The first violation is reported with a minimized counterexample.
 */
export function checkHistory(operations: readonly RecordedOperation[], limits: CheckLimits): HistoryVerdict {
  const histories = byKey(operations);
  const most = limits.maxStates ?? MAX_STATES;
  const broken: KeyHistory[] = [];
  let open: readonly KeyHistory[] = histories;
  for (let maxStates = Math.min(FIRST_ROUND, most); open.length > 0 && broken.length === 0; maxStates *= FACTOR) {
    const search = { maxStates: Math.min(maxStates, most), expired: limits.expired };
    open = open.filter((history) => {
      const { verdict } = searchOrder(history.operations, history.quickModel, search);
      if (verdict === 'none') broken.push(history);
      return verdict === 'gave-up';
    });
    if (maxStates >= most || limits.expired()) break;
  }
  const verdictWithoutViolation = open.length > 0 ? 'undecided' : 'linearizable';
  return {
    verdict: broken.length > 0 ? 'not-linearizable' : verdictWithoutViolation,
    operations: operations.length,
    keys: histories.length,
    broken: broken.map(({ key }) => key),
    open: open.map(({ key }) => key),
    counterexample: broken[0] === undefined ? null : minimizeCounterexample(broken[0], limits.expired),
  };
}

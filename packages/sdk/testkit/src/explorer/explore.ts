import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Invariant, NodeView } from '../simulator/options.ts';
import { violated, ViolationError, withoutChecks, type ViolationKind } from '../simulator/failures/violation.ts';
import { actionsOf } from './actions.ts';
import type { ExploreOptions } from './options.ts';
import { WorldState } from './world-state.ts';

/** The result of `explore`. */
export interface ExploreReport {
  readonly states: number;
  readonly transitions: number;
  /** True if every state that is reachable within the budget was visited. */
  readonly complete: boolean;
  /** The largest number of successful client requests on any path. If it is 0, the scenario tests little. */
  readonly granted: number;
  /** The first violation found, with a shortest path to it. */
  readonly violation: {
    readonly kind: ViolationKind;
    /** The check that failed. See `Violation.check`. */
    readonly check: string;
    readonly message: string;
    readonly path: readonly string[];
  } | null;
}

/** The path to a state, as a linked list. It is kept after the state itself has been released. */
interface PathNode {
  readonly before: PathNode | null;
  readonly action: string;
}

const EXPLORE_OPTIONS: OptionRules<ExploreOptions> = {
  plugin: 'object',
  nodes: 'nonnegative',
  config: 'object?',
  budget: {
    proposals: 'number?',
    timeouts: 'number?',
    crashes: 'number?',
    losses: 'number?',
    reads: 'number?',
    stops: 'number?',
    mutes: 'number?',
    late: 'number?',
    lies: 'number?',
  },
  order: ['any', 'links', 'prompt', undefined],
  proposers: 'array?',
  atOnce: 'array?',
  timers: 'array?',
  operations: 'array?',
  space: 'function?',
  invariants: 'array?',
  ignore: 'array?',
  maxStates: 'number?',
};

/**
 * Model-checks a mechanism's real code by a breadth-first search over all orders of deliveries, timeouts, flushes,
 * crashes and message losses within a budget. It branches with `clone()` and identifies states by `fingerprint()`.
 */
export function explore(options: ExploreOptions): ExploreReport {
  assertOptions('explore', options, EXPLORE_OPTIONS);
  return withoutChecks(options.ignore ?? [], () => exploreAll(options));
}

function exploreAll(options: ExploreOptions): ExploreReport {
  const { order, invariants = [], config = {}, maxStates = 20_000 } = options;
  const first = WorldState.first(options);
  const queue: ({ state: WorldState; pathNode: PathNode } | null)[] = [
    { state: first, pathNode: { before: null, action: 'start' } },
  ];
  const seen = new Set([first.key(order)]);
  let transitions = 0;
  let granted = 0;
  const report = (complete: boolean, violation: ExploreReport['violation'] = null): ExploreReport => {
    return { states: seen.size, transitions, complete, granted, violation };
  };
  for (let at = 0; at < queue.length; at++) {
    const visit = queue[at]!;
    queue[at] = null;
    for (const action of actionsOf(visit.state, options)) {
      transitions++;
      const state = visit.state.clone();
      const pathNode = { before: visit.pathNode, action: action.name };
      const broken = attempt(() => {
        action.apply(state);
        state.arrive();
        state.compare();
        checkInvariants(state, invariants, config);
      });
      if (broken !== null) {
        const { kind, check, message } = broken;
        return report(false, { kind, check, message, path: pathOf(pathNode) });
      }
      granted = Math.max(granted, state.granted);
      const key = state.key(order);
      if (seen.has(key)) continue;
      if (seen.size >= maxStates) return report(false);
      seen.add(key);
      queue.push({ state, pathNode });
    }
  }
  return report(true);
}

/** Checks each node that has just stepped, after first showing the invariant all other nodes. */
function checkInvariants(
  state: WorldState,
  invariants: readonly Invariant[],
  config: Readonly<Record<string, unknown>>,
): void {
  if (invariants.length === 0) return;
  const views = state.nodes.map((node, i): NodeView => ({
    id: state.members[i]!.id,
    incarnation: node.runNumber,
    up: true,
    status: node.status,
    sealed: node.sealed,
    mechanism: node.mechanism,
  }));
  const honest = views.filter((_, i) => state.isHonest(i));
  for (const invariant of invariants) {
    for (const changed of [...state.changed].filter((i) => state.isHonest(i)).map((i) => views[i]!)) {
      const check = invariant.start(config);
      for (const view of honest) if (view !== changed) check(honest, view);
      const problem = check(honest, changed);
      if (problem !== null) violated('invariant', `${invariant.name}: ${problem}`, `invariant: ${invariant.name}`);
    }
  }
}

function attempt(run: () => void): ViolationError | null {
  try {
    run();
    return null;
  } catch (error) {
    if (error instanceof ViolationError) return error;
    return new ViolationError('contract', error instanceof Error ? error.message : String(error));
  }
}

function pathOf(pathNode: PathNode): string[] {
  const path: string[] = [];
  for (let at: PathNode | null = pathNode; at !== null; at = at.before) path.unshift(at.action);
  return path;
}

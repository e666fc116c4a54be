import type { Micros } from '@hypersync/interface';

/** The kinds of violation that the simulator and the explorer report. */
export const VIOLATION_KINDS = [
  'contract', // An exception, an invalid token or deadline, or use of global time or randomness.
  'ticket', // A request did not get exactly one correct outcome.
  'agreement', // Two honest nodes disagree.
  'order', // A gap, a duplicate, or an effect before its cause.
  'validity', // A value was delivered that no client proposed.
  'durability', // An acknowledged write was lost.
  'causality', // A session missed a write in its causal past.
  'linearizability',
  'convergence', // Replicas with the same updates have different states.
  'accountability', // An honest node was accused with provable evidence.
  'liveness', // The cluster did not recover in time.
  'invariant', // One of the mechanism's own invariants failed.
] as const;
export type ViolationKind = (typeof VIOLATION_KINDS)[number];

/** A failed check. */
export interface Violation {
  readonly kind: ViolationKind;
  /** The check that failed: the kind, or `invariant: <name>`. `SimulationOptions.ignore` takes these names. */
  readonly check: string;
  readonly message: string;
  /** The virtual time at which the violation was detected, in microseconds. */
  readonly at: Micros;
}

/** Aborts a run. The simulator and the explorer catch it and return it in their reports. */
export class ViolationError extends Error {
  readonly kind: ViolationKind;
  readonly check: string;
  constructor(kind: ViolationKind, message: string, check: string = kind) {
    super(message);
    this.name = 'ViolationError';
    this.kind = kind;
    this.check = check;
  }
}

/** The number of suppressed violations for each disabled check. */
export type OverlookedCounts = Record<string, number>;

/** The checks that are disabled in the current run. Runs are synchronous, so module-level state is safe. */
let switchedOff: ReadonlySet<string> = new Set();

let overlooked: OverlookedCounts = {};

/** Runs `body` with the given checks disabled, and passes it the counts of suppressed violations. */
export function withoutChecks<T>(checks: readonly string[], body: (overlooked: OverlookedCounts) => T): T {
  const before = [switchedOff, overlooked] as const;
  switchedOff = new Set(checks);
  const counts: OverlookedCounts = {};
  overlooked = counts;
  try {
    return body(counts);
  } finally {
    [switchedOff, overlooked] = before;
  }
}

/**
 * Reports a violation by throwing. If the check is disabled, it counts the violation and returns, and the caller
 * continues.
 */
export function violated(kind: ViolationKind, message: string, check: string = kind): void {
  if (!switchedOff.has(check) && !switchedOff.has(kind)) throw new ViolationError(kind, message, check);
  overlooked[check] = (overlooked[check] ?? 0) + 1;
}

import { dot, solve, type IntegerRow, type RationalPoint } from './integer-algebra.ts';

/** All x with normal . x <= bound. */
export interface HalfSpace {
  readonly normal: IntegerRow;
  readonly bound: bigint;
}

/**
 * Returns an exact vertex that minimizes `objective . x` within a box and half-spaces, or null if the region is empty.
 * Uses the dual simplex method, with Bland's rule (lowest index first) to prevent cycling.
 */
export function minimise(
  objective: IntegerRow,
  box: readonly { readonly low: bigint; readonly high: bigint }[],
  halfSpaces: readonly HalfSpace[],
): RationalPoint | null {
  const constraints = [...box.flatMap(({ low, high }, i) => boxSides(box.length, i, low, high)), ...halfSpaces];
  const descent = objective.map((value) => -value);
  // Start at the optimal corner of the box. It is dual feasible: its multipliers are the objective's magnitudes.
  let basis = objective.map((value, i) => (value >= 0n ? 2 * i : 2 * i + 1));
  for (;;) {
    const rows = basis.map((i) => constraints[i]!);
    const vertex = solve(
      rows.map(({ normal }) => normal),
      rows.map(({ bound }) => bound),
    )!;
    const violated = constraints.findIndex(
      ({ normal, bound }) => dot(normal, vertex.numerators) > bound * vertex.denominator,
    );
    if (violated < 0) return vertex;
    const leaving = leavingIndex(rows, basis, constraints[violated]!.normal, descent);
    if (leaving === null) return null;
    basis = basis.map((index, place) => (place === leaving ? violated : index));
  }
}

/** Returns the lower and then the upper bound of an axis. They become constraints `2 * axis` and `2 * axis + 1`. */
function boxSides(dimension: number, axis: number, low: bigint, high: bigint): HalfSpace[] {
  const unit = (sign: bigint): IntegerRow => Array.from({ length: dimension }, (_, i) => (i === axis ? sign : 0n));
  return [
    { normal: unit(-1n), bound: -low },
    { normal: unit(1n), bound: high },
  ];
}

/** The ratio test. Returns the basis index that must leave to keep all multipliers nonnegative, or null if none can. */
function leavingIndex(
  rows: readonly HalfSpace[],
  basis: readonly number[],
  entering: IntegerRow,
  descent: IntegerRow,
): number | null {
  const columns = descent.map((_, axis) => rows.map(({ normal }) => normal[axis]!));
  const shares = solve(columns, entering)!.numerators;
  const multipliers = solve(columns, descent)!.numerators;
  let best: number | null = null;
  for (const [place, share] of shares.entries()) {
    if (share <= 0n) continue;
    if (best === null) {
      best = place;
      continue;
    }
    const difference: bigint = multipliers[place]! * shares[best]! - multipliers[best]! * share;
    if (difference < 0n || (difference === 0n && basis[place]! < basis[best]!)) best = place;
  }
  return best;
}

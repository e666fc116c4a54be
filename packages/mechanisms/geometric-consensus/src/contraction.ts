/** @file The update rule of one round, and the number of rounds needed to converge. */
import { invariant } from '@hypersync/consensus-kit';
import type { GridPoint } from './grid.ts';
import { safeMidpoint } from './safe-area.ts';

/** Where outputs must lie: in the convex `hull` of the correct members' readings, or in their bounding `box`. */
export type Validity = 'hull' | 'box';

/** Returns the rounds needed to halve every coordinate once. A hull round halves one coordinate, a box round all. */
export function sweepLength(validity: Validity, dimension: number): number {
  return validity === 'hull' ? dimension : 1;
}

/**
 * Returns the member's value for round `round + 1`, from values of `round` of which at most f are Byzantine. With hull
 * validity, it is the midpoint of the safe area along one coordinate, taken in turn (Mendes, Herlihy 2013). With box
 * validity or in one dimension, it is the midpoint of each coordinate after trimming the f least and f greatest values.
 */
export function nextPoint(points: readonly GridPoint[], f: number, validity: Validity, round: number): GridPoint {
  const dimension = points[0]!.length;
  if (validity === 'box' || dimension === 1) return trimmedMiddle(points, f);
  const middle = safeMidpoint(points, f, round % dimension);
  invariant(middle !== null, 'the safe area of a quorum is not empty', { points: points.length, f, dimension });
  return middle;
}

function trimmedMiddle(points: readonly GridPoint[], f: number): GridPoint {
  return points[0]!.map((_, axis) => {
    const sorted = sortedAlong(points, axis);
    return Math.floor((sorted[f]! + sorted[sorted.length - 1 - f]!) / 2);
  });
}

/**
 * Returns an upper bound on the range, in any coordinate, of all correct members' next values. `points` are the values
 * that this member has. Any two correct members share n - f values, so another member has at most n - points.length
 * values that this one is missing, and it trims f at each end of each coordinate.
 */
export function nextExtent(points: readonly GridPoint[], n: number, f: number): number {
  const trim = f - (n - points.length);
  let extent = 0;
  for (let axis = 0; axis < points[0]!.length; axis++) {
    const sorted = sortedAlong(points, axis);
    extent = Math.max(extent, sorted[sorted.length - 1 - trim]! - sorted[trim]!);
  }
  return extent;
}

/** Returns the number of halvings, allowing for grid rounding, that reduce `extent` to `closeness`. */
export function sweepsFor(extent: number, closeness: number): number {
  let [sweeps, left] = [0, extent];
  while (left > closeness) {
    left = Math.floor(left / 2) + 2;
    sweeps++;
  }
  return sweeps;
}

function sortedAlong(points: readonly GridPoint[], axis: number): number[] {
  return points.map((point) => point[axis]!).sort((a, b) => a - b);
}

/** @file Distance from a point to a convex hull. No mechanism uses this algorithm, so it is an independent check. */

type Vector = readonly number[];

const MAX_STEPS = 1000;

/**
 * Returns the Euclidean distance from `target` to the convex hull of `points`, or Infinity if there are no points. It
 * uses Wolfe's algorithm (*Finding the nearest point in a polytope*, 1976), and is accurate to about 1e-12 of the
 * largest distance from `target` to a point.
 */
export function hullDistance(points: readonly Vector[], target: Vector): number {
  const moved = points.map((point) => point.map((value, i) => value - target[i]!));
  const scale = Math.max(...moved.map((point) => dot(point, point)));
  if (moved.length === 0) return Number.POSITIVE_INFINITY;
  const tolerance = 1e-14 * scale;
  let corral: readonly Weighted[] = [{ point: moved[0]!, weight: 1 }];
  let nearest: Vector = moved[0]!;
  for (let step = 0; step < MAX_STEPS; step++) {
    const next = leastAlong(moved, nearest);
    const gain = dot(nearest, nearest) - dot(nearest, next);
    if (gain <= tolerance || corral.some(({ point }) => point === next)) break;
    const shrunk = minorCycle([...corral, { point: next, weight: 0 }]);
    if (shrunk === null) break;
    corral = shrunk;
    nearest = combine(corral);
  }
  return Math.sqrt(dot(nearest, nearest));
}

interface Weighted {
  readonly point: Vector;
  readonly weight: number;
}

/**
 * Wolfe's minor cycle: moves towards the nearest point of the affine hull, dropping points whose weight reaches zero.
 */
function minorCycle(start: readonly Weighted[]): Weighted[] | null {
  let corral = [...start];
  while (corral.length > 0) {
    const wanted = affineWeights(corral.map(({ point }) => point));
    if (wanted === null) return null;
    if (wanted.every((weight) => weight > 1e-13)) return corral.map(({ point }, i) => ({ point, weight: wanted[i]! }));
    let share = 1;
    for (const [i, { weight }] of corral.entries())
      if (wanted[i]! <= 1e-13 && weight > wanted[i]!) share = Math.min(share, weight / (weight - wanted[i]!));
    const moved = corral.map(({ point, weight }, i) => ({ point, weight: weight + share * (wanted[i]! - weight) }));
    const kept = moved.filter(({ weight }) => weight > 1e-13);
    corral = kept.length < moved.length ? kept : dropLeast(moved);
  }
  return null;
}

function dropLeast(corral: readonly Weighted[]): Weighted[] {
  const least = corral.reduce((a, b) => (b.weight < a.weight ? b : a));
  return corral.filter((one) => one !== least);
}

/** Returns the weights, summing to 1, of the shortest affine combination. Null if the points are affinely dependent. */
function affineWeights(points: readonly Vector[]): number[] | null {
  const n = points.length;
  const unit = Math.max(...points.map((point) => dot(point, point))) || 1;
  const rows = points.map((a) => [...points.map((b) => dot(a, b) / unit), 1, 0]);
  rows.push([...points.map(() => 1), 0, 1]);
  const solution = eliminate(rows);
  return solution === null ? null : solution.slice(0, n);
}

/** Solves a linear system by Gauss-Jordan elimination with partial pivoting. Returns null if the matrix is singular. */
function eliminate(rows: number[][]): number[] | null {
  const n = rows.length;
  for (let column = 0; column < n; column++) {
    let pivot = column;
    for (let i = column + 1; i < n; i++) if (Math.abs(rows[i]![column]!) > Math.abs(rows[pivot]![column]!)) pivot = i;
    if (Math.abs(rows[pivot]![column]!) < 1e-14) return null;
    [rows[column], rows[pivot]] = [rows[pivot]!, rows[column]!];
    for (let i = 0; i < n; i++) {
      if (i === column) continue;
      const factor = rows[i]![column]! / rows[column]![column]!;
      for (let k = column; k <= n; k++) rows[i]![k]! -= factor * rows[column]![k]!;
    }
  }
  return rows.map((row, i) => row[n]! / row[i]!);
}

function leastAlong(points: readonly Vector[], direction: Vector): Vector {
  return points.reduce((a, b) => (dot(b, direction) < dot(a, direction) ? b : a));
}

function combine(corral: readonly Weighted[]): number[] {
  const sum = corral[0]!.point.map(() => 0);
  for (const { point, weight } of corral) for (const [i, value] of point.entries()) sum[i]! += weight * value;
  return sum;
}

function dot(a: Vector, b: Vector): number {
  let sum = 0;
  for (const [i, value] of a.entries()) sum += value * b[i]!;
  return sum;
}

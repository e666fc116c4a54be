/**
 * @file The least sum over all points, by a search that uses distances alone: no logarithm, no derivative, no step
 * size.
 */
import type { Reference } from './spaces.ts';

type Vector = readonly number[];

export interface SumOptions {
  readonly kind: 'mean' | 'median' | 'huber';
  readonly huberWidth: number;
}

/** The cost that the centre minimizes. */
export function sumTo(
  { distance }: Reference,
  points: readonly Vector[],
  at: Vector,
  { kind, huberWidth }: SumOptions,
): number {
  return points.reduce((sum, point) => {
    const d = distance(at, point);
    if (kind === 'median') return sum + d;
    return sum + (kind === 'mean' || d <= huberWidth ? (d * d) / 2 : huberWidth * (d - huberWidth / 2));
  }, 0);
}

const SHRINK = 0.5;
/** Shorter steps change the cost by less than its rounding error. */
const SHORTEST = 1e-7;

/**
 * Returns an upper bound on the minimum cost in the ball: the lowest cost at an input point or at the end of a compass
 * search in the tangent space at the base. The cost is convex in the ball, so it has no other local minima.
 */
export function leastSum(reference: Reference, points: readonly Vector[], options: SumOptions, radius: number): number {
  const sum = (velocity: Vector): number => sumTo(reference, points, reference.fromTangent(velocity), options);
  let here: Vector = Array.from({ length: reference.dimension }, () => 0);
  let least = sum(here);
  for (let step = radius; step > SHORTEST; step *= SHRINK)
    for (let lower = true; lower;) {
      lower = false;
      for (let way = 0; way < 2 * reference.dimension; way++) {
        const next = here.with(way >> 1, here[way >> 1]! + (way % 2 === 0 ? step : -step));
        const cost = sum(next);
        if (cost >= least) continue;
        [here, least, lower] = [next, cost, true];
      }
    }
  return Math.min(least, ...points.map((point) => sumTo(reference, points, point, options)));
}

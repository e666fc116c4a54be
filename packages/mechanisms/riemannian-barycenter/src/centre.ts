/** @file Centres of points on a manifold: the Frechet mean, the geometric median and the Huber estimator. */
import { euclideanNorm, exp, tanh } from '@hypersync/consensus-kit';
import {
  differenceOf,
  innerProduct,
  scaledBy,
  sumOf,
  type Manifold,
  type Point,
  type Tangent,
} from './manifolds/manifold.ts';

/** The cost to minimize: squared distances (`mean`), distances (`median`, with breakdown point 1/2) or Huber loss. */
export type CentreKind = 'mean' | 'median' | 'huber';

/** The estimator to compute, and when its search ends. */
export interface CentreOptions {
  readonly kind: CentreKind;
  /** Distance up to which the Huber loss is quadratic. Beyond it, the loss is linear. */
  readonly huberWidth: number;
  /** Steps shorter than this end the search. */
  readonly tolerance: number;
  readonly maxSteps: number;
  /**
   * Whether the points may lie outside a ball of uniqueness, so that a search from an outlier could end in a local
   * minimum.
   */
  readonly mayBeScattered?: boolean;
}

/** Minimum distance at which two points count as distinct. */
const SAME = 1e-13;
/** A few units in the last place of 1. */
const ROUNDING = 1 / 0x2_0000_0000_0000;
const MAX_STEP_FACTOR = 0x4000_0000;
const MIN_STEP_FACTOR = 1 / MAX_STEP_FACTOR;
/** Curvature below which the Newton step treats a direction as flat and stops. */
const FLAT = 1e-12;

/** The options, plus numerical limits derived from the points. */
interface Search extends CentreOptions {
  /**
   * Largest distance from the base that a step may reach: twice that of the farthest point, which no centre exceeds. A
   * longer step could exceed the range or precision of doubles.
   */
  readonly reach: number;
  /** Distance below which points count as equal. Rounding errors grow where coordinates grow faster than distances. */
  readonly resolution: number;
}

function searchAmong(manifold: Manifold, points: readonly Point[], options: CentreOptions): Search {
  const edge = Math.max(...points.map((point) => manifold.distance(manifold.base, point)));
  const resolution = ROUNDING * (1 + edge) * exp(2 * manifold.curvatureScale * edge);
  return { ...options, reach: 2 * edge, resolution: Math.max(SAME, resolution) };
}

/**
 * Returns the centre of points in the manifold's ball of uniqueness. The same points in the same order give a
 * bit-identical result on every member.
 *
 * Uses gradient descent with a step size that provably lowers the cost. For the mean it is 1 / L, where L bounds the
 * second derivative of half the squared distance along geodesics (Afsari, Tron, Vidal 2013). For the median, the same
 * bound is applied to the quadratic majorants at the current point (Weiszfeld 1937; on manifolds, Fletcher,
 * Venkatasubramanian, Joshi 2009).
 */
export function centreOf(manifold: Manifold, points: readonly Point[], options: CentreOptions): Point {
  const startsAtLowest = options.kind === 'median' || options.mayBeScattered === true;
  let here = startsAtLowest ? lowest(manifold, points, options) : points[0]!;
  let cost = costAt(manifold, points, here, options);
  const search = searchAmong(manifold, points, options);
  for (let step = 0; step < options.maxSteps; step++) {
    const next = descend(manifold, points, here, cost, search);
    if (next === null) return here;
    ({ here, cost } = next);
    if (next.length < options.tolerance) return here;
  }
  return here;
}

/**
 * Returns the input point with the lowest cost. A median search from there never approaches another input point, where
 * its steps would shrink towards zero.
 */
function lowest(manifold: Manifold, points: readonly Point[], options: CentreOptions): Point {
  let [best, least] = [points[0]!, Number.POSITIVE_INFINITY];
  for (const point of points) {
    const cost = costAt(manifold, points, point, options);
    if (cost < least) [best, least] = [point, cost];
  }
  return best;
}

/** Returns the cost function at `at`, which the centre minimizes. */
export function costAt(manifold: Manifold, points: readonly Point[], at: Point, options: CentreOptions): number {
  let sum = 0;
  for (const point of points) sum += costOf(manifold.distance(at, point), options);
  return sum;
}

function costOf(distance: number, { kind, huberWidth }: CentreOptions): number {
  if (kind === 'median') return distance;
  if (kind === 'mean' || distance <= huberWidth) return 0.5 * distance * distance;
  return huberWidth * (distance - 0.5 * huberWidth);
}

/** Returns the weight of a point in the gradient: the derivative of its cost, divided by its distance. */
function weightOf(distance: number, { kind, huberWidth, resolution }: Search): number {
  if (kind === 'median') return distance <= resolution ? 0 : 1 / distance;
  return kind === 'mean' || distance <= huberWidth ? 1 : huberWidth / distance;
}

/** Bounds the second derivative of half the squared distance d under curvature -c^2: c d coth(c d). */
function hessianBound(curvatureScale: number, distance: number): number {
  const x = curvatureScale * distance;
  return x < 1e-4 ? 1 : x / tanh(x);
}

interface Descent {
  readonly here: Point;
  readonly cost: number;
  readonly length: number;
}

type Walk = (velocity: Tangent) => Descent;

/**
 * Takes one step along the negative gradient (`downhill`). For a median away from the input points, it takes the Newton
 * step instead if that lowers the cost more. Returns null if `here` is optimal or every step raises the cost.
 */
function descend(
  manifold: Manifold,
  points: readonly Point[],
  here: Point,
  cost: number,
  search: Search,
): Descent | null {
  const chart = manifold.at(here);
  const velocities = points.map((point) => chart.log(point));
  const walk: Walk = (velocity) => {
    const next = chart.exp(velocity);
    const isWithinReach = manifold.distance(manifold.base, next) <= search.reach;
    const nextCost = isWithinReach ? costAt(manifold, points, next, search) : Number.POSITIVE_INFINITY;
    return { here: next, cost: nextCost, length: euclideanNorm(velocity) };
  };
  let downhill: Tangent = scaledBy(velocities[0]!, 0);
  let [curvatureBound, coinciding] = [0, 0];
  for (const velocity of velocities) {
    const distance = euclideanNorm(velocity);
    const weight = weightOf(distance, search);
    downhill = sumOf(downhill, scaledBy(velocity, weight));
    curvatureBound += weight * hessianBound(manifold.curvatureScale, distance);
    if (distance <= search.resolution) coinciding++;
  }
  // At k coinciding inputs, the median is optimal if the gradient's norm is at most k (Kuhn 1973; Vardi, Zhang 2000).
  const slope = euclideanNorm(downhill);
  const slack = search.kind === 'median' ? coinciding : 0;
  if (slope <= slack || curvatureBound === 0) return null;
  const provable = lineSearch(scaledBy(downhill, (1 - slack / slope) / curvatureBound), cost, walk);
  if (search.kind !== 'median' || coinciding > 0) return provable;
  const newton = walk(newtonStep(velocities, downhill));
  return newton.cost < (provable?.cost ?? cost) ? newton : provable;
}

/**
 * Line search along a descent direction. The guaranteed step is short in a narrow valley, for example near an input
 * that is almost the median, so it is doubled while the cost falls. It is halved if rounding makes the cost rise.
 */
function lineSearch(velocity: Tangent, cost: number, walk: Walk): Descent | null {
  let best = walk(velocity);
  for (let factor = 2; best.cost < cost && factor < MAX_STEP_FACTOR; factor *= 2) {
    const next = walk(scaledBy(velocity, factor));
    if (!(next.cost < best.cost)) return best;
    best = next;
  }
  for (let factor = 0.5; best.cost > cost; factor /= 2) {
    if (factor < MIN_STEP_FACTOR) return null;
    best = walk(scaledBy(velocity, factor));
  }
  return best;
}

/**
 * Returns the Newton step for the sum of distances, by conjugate gradients on the flat-space Hessian. Each point
 * contributes 1 / distance orthogonally to its direction, and nothing along it.
 */
function newtonStep(velocities: readonly Tangent[], downhill: Tangent): Tangent {
  const applyHessian = (x: Tangent): Tangent =>
    velocities.reduce(
      (sum: Tangent, velocity) => {
        const distance = euclideanNorm(velocity);
        const along = innerProduct(velocity, x) / (distance * distance);
        return sumOf(sum, scaledBy(differenceOf(x, scaledBy(velocity, along)), 1 / distance));
      },
      scaledBy(x, 0),
    );
  let step = scaledBy(downhill, 0);
  let [residual, direction] = [downhill, downhill];
  for (let i = 0; i < downhill.length; i++) {
    const product = applyHessian(direction);
    const [residualSquared, curvature] = [innerProduct(residual, residual), innerProduct(direction, product)];
    if (!(curvature > FLAT * innerProduct(direction, direction))) break;
    step = sumOf(step, scaledBy(direction, residualSquared / curvature));
    residual = differenceOf(residual, scaledBy(product, residualSquared / curvature));
    direction = sumOf(residual, scaledBy(direction, innerProduct(residual, residual) / residualSquared));
  }
  return step;
}

import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Prng } from '@hypersync/consensus-kit';
import { hullDistance } from './hull.ts';

type Vector = readonly number[];

/** For each honest member, the inputs that it may have contributed to an agreement. */
export type PossibleInputs = readonly (readonly Vector[])[];

/**
 * Defines distance and validity for an approximate-agreement mechanism. Implement it in the tests, independently of the
 * mechanism's code, so that the oracle does not share the mechanism's bugs.
 */
export interface ApproximateSpace {
  /** The maximum distance between honest outputs of one agreement. 0 requires identical bytes. */
  readonly epsilon: number;
  /** A point with as many coordinates as an output. It does not count as an input. */
  readonly origin: Vector;
  /** Draws a client input. It should occasionally be an invalid one. */
  draw(random: Prng): Vector;
  /** Returns false for an input that the mechanism must reject: not finite, out of bounds or outside the space. */
  accepts(reading: Vector): boolean;
  /** Draws a Byzantine member's input, which is valid but as extreme as possible. */
  hostile(random: Prng): Vector;
  distance(a: Vector, b: Vector): number;
  /**
   * Returns why `output` is invalid for these honest inputs, or null if it is valid.
   * @param faulty The number of Byzantine members.
   */
  validityProblem(inputs: PossibleInputs, output: Vector, faulty: number): string | null;
}

/** The options of `vectorSpace`. */
export interface VectorSpaceOptions {
  readonly dimension: number;
  readonly epsilon: number;
  /** Where outputs must lie: in the convex hull of the honest inputs, or in their bounding box. */
  readonly validity: 'hull' | 'box';
  /** Each coordinate of a client input is in [`low`, `high`]. Byzantine members use `extreme` or its negative. */
  readonly low: number;
  readonly high: number;
  readonly extreme: number;
  /** How far an output may lie outside the valid region, to allow for rounding. */
  readonly tolerance: number;
}

const GRAINS = 1 << 20;
/** On average, one in this many drawn inputs is invalid. */
const INVALID_ONE_IN = 24;

const VECTOR_SPACE_OPTIONS: OptionRules<VectorSpaceOptions> = {
  dimension: 'number',
  epsilon: 'number',
  validity: ['box', 'hull'],
  low: 'number',
  high: 'number',
  extreme: 'number',
  tolerance: 'number',
};

/** Returns the space R^d with Euclidean distance and the zero vector as its origin. */
export function vectorSpace(options: VectorSpaceOptions): ApproximateSpace {
  assertOptions('vectorSpace', options, VECTOR_SPACE_OPTIONS);
  const { dimension, epsilon, validity, low, high, extreme, tolerance } = options;
  const each = (one: () => number): number[] => Array.from({ length: dimension }, one);
  return {
    epsilon,
    origin: each(() => 0),
    draw(random) {
      const reading = each(() => low + ((high - low) * random.nextInt(GRAINS)) / GRAINS);
      if (!random.chance(1, INVALID_ONE_IN)) return reading;
      reading[random.nextInt(dimension)] = random.pick([Number.NaN, Infinity, -Infinity, 1e300, -16 * extreme]);
      return reading;
    },
    accepts: (reading) => reading.length === dimension && reading.every((value) => Math.abs(value) <= extreme),
    hostile: (random) => each(() => (random.chance(1, 2) ? extreme : -extreme)),
    distance: (a, b) => Math.sqrt(a.reduce((sum, value, i) => sum + (value - b[i]!) ** 2, 0)),
    validityProblem(inputs, output) {
      const points = inputs.flat();
      if (points.length === 0) return 'No honest member has an input.';
      const outside = validity === 'hull' ? hullDistance(points, output) : boxDistance(points, output);
      if (outside <= tolerance) return null;
      return `[${output.join(', ')}] is ${outside} outside the ${validity} of the honest inputs.`;
    },
  };
}

/** Returns the largest distance, over all coordinates, from `target` to the bounding box of `points`. */
function boxDistance(points: readonly Vector[], target: Vector): number {
  let outside = 0;
  for (const [i, value] of target.entries()) {
    const column = points.map((point) => point[i]!);
    outside = Math.max(outside, Math.min(...column) - value, value - Math.max(...column));
  }
  return outside;
}

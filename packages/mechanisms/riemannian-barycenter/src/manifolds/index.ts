import { euclidean } from './euclidean.ts';
import { hyperbolic } from './hyperbolic.ts';
import type { Manifold } from './manifold.ts';
import { positiveDefinite } from './positive-definite.ts';
import { rotations } from './rotations.ts';
import { sphere } from './sphere.ts';

/** The supported manifolds. The dimension is the intrinsic one, or the matrix size for `spd`. Rotations are 3 x 3. */
export const MANIFOLDS = {
  euclidean: { make: euclidean, min: 1, max: 16, radius: 1e6 },
  sphere: { make: sphere, min: 1, max: 16, radius: 1.57 },
  rotations: { make: rotations, min: 3, max: 3, radius: 1.57 },
  spd: { make: positiveDefinite, min: 2, max: 6, radius: 10 },
  hyperbolic: { make: hyperbolic, min: 1, max: 16, radius: 8 },
} as const satisfies Record<string, ManifoldKind>;

interface ManifoldKind {
  readonly make: (dimension: number) => Manifold;
  readonly min: number;
  readonly max: number;
  /**
   * Largest ball radius. Beyond it, coordinates lose too much precision or, under positive curvature, centres are not
   * unique.
   */
  readonly radius: number;
}

export type ManifoldId = keyof typeof MANIFOLDS;

/** The coordinates of a point. Its length is `Manifold.coordinates`. */
export type Point = readonly number[];
/** A tangent vector in a chart's coordinates, in which its norm is Euclidean. */
export type Tangent = readonly number[];

/** The exponential map at a point and its inverse. */
export interface Chart {
  /** The end of the geodesic that starts with this velocity. */
  exp(velocity: Tangent): Point;
  /** The velocity of the shortest geodesic to a point within the injectivity radius. */
  log(point: Point): Tangent;
}

/** A complete Riemannian manifold, with a base point around which centres are unique. */
export interface Manifold {
  /** Number of coordinates of a point. */
  readonly coordinates: number;
  readonly dimension: number;
  /** The centre of the ball of admissible readings. */
  readonly base: Point;
  /**
   * Radii below which centres are unique (Afsari 2011): half of min(injectivity radius, pi / sqrt(K)) for the mean, and
   * half of min(injectivity radius, pi / (2 sqrt(K))) for the median. K is the largest sectional curvature.
   */
  readonly uniqueWithin: { readonly mean: number; readonly median: number };
  /** The c for which all sectional curvatures are at least -c^2; 0 if none is negative. */
  readonly curvatureScale: number;
  at(point: Point): Chart;
  distance(a: Point, b: Point): number;
  /**
   * Projects coordinates with rounding errors onto the manifold. Returns null if they are too far off or not finite.
   */
  project(coordinates: readonly number[]): Point | null;
  /** The exponential map at the base, for `dimension` orthonormal coordinates. Returns null if they are not finite. */
  fromTangent(velocity: readonly number[]): Point | null;
  /** For rotations, converts [w, x, y, z]. Returns null unless it is a unit quaternion. */
  fromQuaternion?(quaternion: readonly number[]): Point | null;
}

/** How far coordinates may be off the manifold. */
export const TOLERANCE = 1e-6;

/** Coordinates of this magnitude count as infinite. A product of two smaller ones cannot overflow. */
const MAX_COORDINATE = 1e100;

export function isFiniteVector(values: readonly number[], length: number): boolean {
  return values.length === length && values.every((value) => Math.abs(value) < MAX_COORDINATE);
}

export function scaledBy(vector: readonly number[], factor: number): number[] {
  return vector.map((value) => value * factor);
}

export function sumOf(a: readonly number[], b: readonly number[]): number[] {
  return a.map((value, i) => value + b[i]!);
}

export function differenceOf(a: readonly number[], b: readonly number[]): number[] {
  return a.map((value, i) => value - b[i]!);
}

export function innerProduct(a: readonly number[], b: readonly number[]): number {
  let sum = 0;
  for (let i = 0; i < a.length; i++) sum += a[i]! * b[i]!;
  return sum;
}

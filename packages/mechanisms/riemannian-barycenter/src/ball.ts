import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import type { Manifold, Point } from './manifolds/manifold.ts';

/** Factor by which a received point may exceed the radius, to allow for rounding. */
const ROUNDING = 1 + 1e-9;

/** The geodesic ball of admissible points around the base, and their encoding as big-endian doubles. */
export class Ball {
  readonly manifold: Manifold;
  readonly radius: number;
  /** Whether every point of the manifold is admissible, whatever the radius. */
  readonly isWhole: boolean;
  readonly #reach: number;
  /** 2^quantizationBits. Output coordinates are integer multiples of its inverse. */
  readonly #scale: number;

  constructor(manifold: Manifold, radius: number, quantizationBits: number, isWhole = false) {
    this.manifold = manifold;
    this.radius = radius;
    this.isWhole = isWhole;
    this.#reach = isWhole ? Number.POSITIVE_INFINITY : radius;
    let scale = 1;
    for (let i = 0; i < quantizationBits; i++) scale *= 2;
    this.#scale = scale;
  }

  /** The quantization step of output coordinates. */
  get spacing(): number {
    return 1 / this.#scale;
  }

  get pointBytes(): number {
    return 8 * this.manifold.coordinates;
  }

  /**
   * Converts a reading to a point. A reading is a point's coordinates, a tangent vector at the base in `dimension`
   * orthonormal coordinates, or a quaternion. Returns null if it is off the manifold or outside the ball.
   */
  admit(reading: readonly number[]): Point | null {
    const { manifold } = this;
    const projected = pointOf(manifold, reading);
    return projected !== null && manifold.distance(manifold.base, projected) <= this.#reach ? projected : null;
  }

  encode(point: Point): Uint8Array {
    const writer = new ByteWriter(this.pointBytes);
    for (const value of point) writer.f64(value);
    return writer.finish();
  }

  /** Decodes a point from another member. Returns null if it is not admissible; all members reach the same verdict. */
  decode(bytes: Uint8Array): Point | null {
    const reader = new ByteReader(bytes);
    const coordinates = Array.from({ length: this.manifold.coordinates }, () => reader.f64());
    const projected = reader.done() ? this.manifold.project(coordinates) : null;
    return projected !== null && this.manifold.distance(this.manifold.base, projected) <= this.#reach * ROUNDING
      ? projected
      : null;
  }

  /** Rounds and encodes an output, so that comparisons do not depend on the last bits. */
  quantise(point: Point): Uint8Array {
    // Adding 0 turns -0 into 0, which has a different encoding.
    return this.encode(point.map((value) => Math.round(value * this.#scale) / this.#scale + 0));
  }
}

/** Interprets a reading by its length: as a point, as a tangent vector at the base, or as a quaternion. */
function pointOf(manifold: Manifold, reading: readonly number[]): Point | null {
  if (reading.length === manifold.coordinates) return manifold.project(reading);
  if (reading.length === manifold.dimension) return manifold.fromTangent(reading);
  return manifold.fromQuaternion?.(reading) ?? null;
}

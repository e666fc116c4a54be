import { ByteWriter, type ByteReader } from '@hypersync/consensus-kit';

/** Coordinates in integer grid units, so that all computations on exchanged values are exact. */
export type GridPoint = readonly number[];

/** Minimum grid units per epsilon / sqrt(d). It keeps the rounding error of each round far below epsilon. */
const RESOLUTION = 16_384;
/** Largest coordinate in grid units. */
export const MAX_UNITS = 0x1_0000_0000_0000;

/** The lattice of possible values. Its spacing is a power of two, so that scaling is exact. */
export class Grid {
  readonly dimension: number;
  /** Spacing, in the units of the readings. */
  readonly spacing: number;
  /** Coordinates lie in [-limit, limit], in grid units. */
  readonly limit: number;
  /** Two points that differ by at most this many units in each coordinate are at most epsilon apart. */
  readonly closeness: number;

  constructor(dimension: number, epsilon: number, diameterBound: number) {
    const perCoordinate = epsilon / Math.sqrt(dimension);
    this.dimension = dimension;
    this.spacing = powerOfTwoBelow(perCoordinate / RESOLUTION);
    this.limit = Math.floor(diameterBound / 2 / this.spacing);
    this.closeness = Math.floor(perCoordinate / this.spacing);
  }

  /**
   * Returns the nearest grid point, or null if the dimension is wrong or a coordinate is not finite or out of bounds.
   */
  quantise(coordinates: readonly number[]): GridPoint | null {
    if (coordinates.length !== this.dimension) return null;
    const point = coordinates.map((value) => Math.round(value / this.spacing) + 0); // no negative zero
    return point.every((value) => Math.abs(value) <= this.limit) ? point : null;
  }

  /** Encodes a point as big-endian doubles, in the units of the readings. */
  present(point: GridPoint): Uint8Array {
    const writer = new ByteWriter(8 * point.length);
    for (const value of point) writer.f64(value * this.spacing);
    return writer.finish();
  }

  write(writer: ByteWriter, point: GridPoint): void {
    for (const value of point) writer.varint(value + this.limit);
  }

  read(reader: ByteReader): GridPoint {
    return Array.from({ length: this.dimension }, () => reader.varint(2 * this.limit) - this.limit);
  }
}

function powerOfTwoBelow(value: number): number {
  let power = 1;
  while (power > value) power /= 2;
  while (power * 2 <= value) power *= 2;
  return power;
}

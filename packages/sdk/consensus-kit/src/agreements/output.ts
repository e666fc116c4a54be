import { NO_SESSION_ID, type Decision, type Position } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '../codec.ts';
import type { SeriesSetup } from './series-options.ts';

type G = 'approximate';

/** This member's output of an agreement. `value` holds the coordinates as big-endian doubles. */
export interface Output {
  readonly round: number;
  readonly value: Uint8Array;
  /** The members, by index, whose readings the agreement used. */
  readonly contributors: readonly number[];
}

/** Decodes the value of an output into its coordinates. */
export function coordinatesOf(value: Uint8Array): readonly number[] {
  const reader = new ByteReader(value);
  return Array.from({ length: value.length / 8 }, () => reader.f64());
}

export function encodePoint(point: readonly number[]): Uint8Array {
  const writer = new ByteWriter(8 * point.length);
  for (const coordinate of point) writer.f64(coordinate);
  return writer.finish();
}

/** Returns the position of an output. The round is 0 if there is no output yet. */
export function positionOf({ epoch, epsilon }: SeriesSetup, output: Output | null): Position<G> {
  return { class: 'approximate', epoch, round: output?.round ?? 0, epsilon };
}

/**
 * Builds the decision for an output.
 * @param own The client reading that was this member's input, or null if the member reused its previous reading.
 */
export function decisionOf(
  options: SeriesSetup,
  output: Output,
  own: { readonly session: number; readonly sequence: number } | null,
): Decision<G> {
  const { ids, committee } = options;
  return {
    position: positionOf(options, output),
    proposer: ids[committee.self]!,
    session: own?.session ?? NO_SESSION_ID,
    sequence: own?.sequence ?? 0,
    key: '',
    value: output.value,
    certificate: new Uint8Array(0),
  };
}

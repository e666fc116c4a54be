import type { Decision, Position } from '@hypersync/interface';
import type { SeriesOptions } from './series-options.ts';

type G = 'approximate';

/** This member's output of an agreement. `value` holds the coordinates as big-endian doubles. */
export interface Output {
  readonly round: number;
  readonly value: Uint8Array;
}

/** Returns the position of an output. The round is 0 if there is no output yet. */
export function positionOf({ epoch, epsilon }: SeriesOptions, output: Output | null): Position<G> {
  return { class: 'approximate', epoch, round: output?.round ?? 0, epsilon };
}

/**
 * Builds the decision for an output.
 * @param own The client reading that was this member's input, or null if the member reused its previous reading.
 */
export function decisionOf(
  options: SeriesOptions,
  output: Output,
  own: { readonly session: number; readonly sequence: number } | null,
): Decision<G> {
  const { ids, committee } = options;
  return {
    position: positionOf(options, output),
    proposer: ids[committee.self]!,
    session: own?.session ?? 0,
    sequence: own?.sequence ?? 0,
    key: '',
    value: output.value,
    certificate: new Uint8Array(0),
  };
}

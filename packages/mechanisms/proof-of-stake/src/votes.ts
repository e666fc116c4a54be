import { WeightTable } from '@hypersync/consensus-kit';
import { capStakes } from '@hypersync/governance';

/** Returns the votes with which members of these stakes begin under `weighting: capped`. */
export function cappedVotes({ members }: WeightTable): WeightTable {
  return new WeightTable([...capStakes(members)].map(([id, weight]) => ({ id, weight: Math.max(1, weight) })));
}

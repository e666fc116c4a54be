/** @file `@hypersync/mechanism-proof-of-stake/decision`: verifies a decision's certificate outside the cluster. */
import { isProven, WeightTable, type DecisionClaim, type ProofRules } from '@hypersync/consensus-kit';
import { capStakes } from '@hypersync/governance';
import { domainOf, genesisRoot } from './chain/block.ts';
import { readFinalityProof } from './finality-proof.ts';

const RULES = {
  domain: (epoch, { members }) => domainOf(genesisRoot(epoch, members)),
  read: readFinalityProof,
} as const satisfies ProofRules;

export type { DecisionClaim };

/**
 * Resolves to true if `claim.certificate` proves that the members decided `claim.value` in `claim.epoch`.
 *
 * @param config The settings of that epoch. Unless their `weighting` is `capped`, only the uncapped stakes count, so
 * that a certificate without the large holders is rejected.
 */
export function isDecided(claim: DecisionClaim, config: Readonly<Record<string, unknown>> = {}): Promise<boolean> {
  return isProven(config['weighting'] === 'capped' ? { ...RULES, votingWeights } : RULES, claim);
}

function votingWeights({ members }: WeightTable): WeightTable {
  return new WeightTable([...capStakes(members)].flatMap(([id, weight]) => (weight > 0 ? [{ id, weight }] : [])));
}

/** @file `@hypersync/mechanism-proof-of-stake/decision`: verifies a decision's certificate outside the cluster. */
import { isProven, type DecisionClaim, type ProofRules } from '@hypersync/consensus-kit';
import { domainOf, genesisRoot } from './chain/block.ts';
import { readFinalityProof } from './finality-proof.ts';

const RULES = {
  domain: (epoch, { members }) => domainOf(genesisRoot(epoch, members)),
  read: readFinalityProof,
} as const satisfies ProofRules;

export type { DecisionClaim };

/**
 * Resolves to true if `claim.certificate` proves that the members decided `claim.value` in `claim.epoch`. Votes are
 * weighed by the initial stakes.
 */
export function isDecided(claim: DecisionClaim): Promise<boolean> {
  return isProven(RULES, claim);
}

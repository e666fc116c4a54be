/** @file `@hypersync/mechanism-simple-bft/decision`: verifies a decision's certificate outside the cluster. */
import { isProven, type DecisionClaim, type ProofRules } from '@hypersync/consensus-kit';
import { domainOf, genesisTip } from './block.ts';
import { readFinalityProof } from './finality-proof.ts';

const RULES = {
  domain: (epoch, { members }) => domainOf(genesisTip(epoch, members)),
  read(bytes, members) {
    const read = readFinalityProof(bytes, members);
    return read === null ? null : { bundleIds: read.proof.bundleIds, statements: read.statements };
  },
} as const satisfies ProofRules;

export type { DecisionClaim };

/**
 * Resolves to true if `claim.certificate` proves that the members decided `claim.value` in `claim.epoch`. It needs only
 * the member list and a way to verify the members' signatures.
 */
export function isDecided(claim: DecisionClaim): Promise<boolean> {
  return isProven(RULES, claim);
}

/** @file `@hypersync/mechanism-simple-bft/decision`: verifies a decision's certificate outside the cluster. */
import { isProven, tookEffect, type DecisionClaim, type ProofRules } from '@hypersync/consensus-kit';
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
 * Resolves to true if `claim.certificate` is a receipt that proves that the write of `claim.value` took effect in
 * `claim.epoch`. It needs only the member list and a way to verify the members' signatures.
 * @param _config The cluster's mechanism settings. A receipt of this mechanism does not depend on them.
 */
export function isDecided(claim: DecisionClaim, _config?: Readonly<Record<string, unknown>>): Promise<boolean> {
  return tookEffect(claim);
}

/**
 * Resolves to true if `claim.certificate`, as release 0.5.0 or an earlier one issued it, proves that the members
 * ordered `claim.value` in `claim.epoch`. It proves only the order and not the outcome, so the write may have had no
 * effect.
 * @param _config The cluster's mechanism settings. These certificates do not depend on them.
 */
export function wasOrdered(claim: DecisionClaim, _config?: Readonly<Record<string, unknown>>): Promise<boolean> {
  return isProven(RULES, claim);
}

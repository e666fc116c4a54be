/** @file `@hypersync/mechanism-proof-of-stake/decision`: verifies a decision's certificate outside the cluster. */
import { isProven, type DecisionClaim, type ProofRules } from '@hypersync/consensus-kit';
import { domainOf, genesisRoot } from './chain/block.ts';
import { readFinalityProof } from './finality-proof.ts';
import { cappedVotes } from './votes.ts';

const RULES = {
  domain: (epoch, { members }) => domainOf(genesisRoot(epoch, members)),
  read: readFinalityProof,
} as const satisfies ProofRules;

const BY_VOTES: ProofRules = {
  ...RULES,
  read: (proof, stakes) => readFinalityProof(proof, cappedVotes(stakes)),
  attests: (signers, stakes) => cappedVotes(stakes).hasOneThird(signers),
};

/** Members of release 0.4.0 stop collecting signatures at a third of the stake. */
const BY_VOTES_OR_STAKES: ProofRules = {
  ...RULES,
  attests: (signers, stakes) => stakes.hasOneThird(signers) || cappedVotes(stakes).hasOneThird(signers),
};

export type { DecisionClaim };

/**
 * Resolves to true if `claim.certificate` proves that the members decided `claim.value` in `claim.epoch`.
 *
 * @param config The settings of that epoch, as the cluster exports them. Unless their `weighting` is `capped`,
 * only the uncapped stakes count, so that a certificate without the large holders is rejected. With `onlyCappedVotes`,
 * which the export has from feature version 5 on, the large holders alone prove nothing.
 */
export function isDecided(claim: DecisionClaim, config: Readonly<Record<string, unknown>> = {}): Promise<boolean> {
  if (config['weighting'] !== 'capped') return isProven(RULES, claim);
  return isProven(config['onlyCappedVotes'] === true ? BY_VOTES : BY_VOTES_OR_STAKES, claim);
}

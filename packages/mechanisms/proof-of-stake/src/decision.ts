/** @file `@hypersync/mechanism-proof-of-stake/decision`: verifies a decision's certificate outside the cluster. */
import { isProven, tookEffect, type DecisionClaim, type ProofRules } from '@hypersync/consensus-kit';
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
 * Resolves to true if `claim.certificate` is a receipt that proves that the write of `claim.value` took effect in
 * `claim.epoch`.
 *
 * @param config The settings of that epoch, as the cluster exports them. The signers count with their capped votes if
 * its `weighting` is `capped`, and otherwise with their stakes.
 */
export function isDecided(claim: DecisionClaim, config: Readonly<Record<string, unknown>> = {}): Promise<boolean> {
  return tookEffect(claim, config['weighting'] === 'capped' ? BY_VOTES.attests : undefined);
}

/**
 * Resolves to true if `claim.certificate`, as release 0.5.0 or an earlier one issued it, proves that the members
 * ordered `claim.value` in `claim.epoch`. It proves only the order and not the outcome, so the write may have had no
 * effect.
 *
 * @param config The settings of that epoch, as the cluster exports them. Unless their `weighting` is `capped`,
 * only the uncapped stakes count, so that a certificate without the large holders is rejected. With `onlyCappedVotes`,
 * which the export has from feature version 5 on, the large holders alone prove nothing.
 */
export function wasOrdered(claim: DecisionClaim, config: Readonly<Record<string, unknown>> = {}): Promise<boolean> {
  if (config['weighting'] !== 'capped') return isProven(RULES, claim);
  return isProven(config['onlyCappedVotes'] === true ? BY_VOTES : BY_VOTES_OR_STAKES, claim);
}

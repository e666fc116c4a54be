/** @file `@hypersync/mechanism-tendermint/decision`: verifies a decision's certificate outside the cluster. */
import { hashKey, isProven, tookEffect, type DecisionClaim } from '@hypersync/consensus-kit';
import { domainOf, genesisId } from './chain/block.ts';
import { mergeConfig } from './config.ts';
import { readDecisionProof } from './chain/decision-proof.ts';
import { signersOf } from './chain/vote.ts';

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
 * effect. Votes are weighed by the epoch's initial validator set.
 * @param config The cluster's mechanism settings. Omitted keys take their defaults.
 */
export function wasOrdered(claim: DecisionClaim, config: Readonly<Record<string, unknown>> = {}): Promise<boolean> {
  const rules = mergeConfig(config);
  return isProven(
    {
      domain: (epoch, { members }) => domainOf(hashKey(genesisId(epoch, members, rules))),
      read(bytes, members) {
        const read = readDecisionProof(bytes, members);
        if (read === null || !members.hasByzantineQuorum(signersOf(read.proof.commit))) return null;
        return { bundleIds: read.proof.bundleIds, statements: read.statements };
      },
    },
    claim,
  );
}

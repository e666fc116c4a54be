/** @file `@hypersync/mechanism-hotstuff/decision`: verifies a decision's certificate outside the cluster. */
import { isProven, tookEffect, type DecisionClaim } from '@hypersync/consensus-kit';
import { domainOf, genesisTip } from './chain/block.ts';
import { readCommitProof } from './chain/commit-proof.ts';
import { mergeConfig } from './config.ts';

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
 * @param config The cluster's mechanism settings, of which `chainLength` matters. Omitted keys take their defaults.
 */
export function wasOrdered(claim: DecisionClaim, config: Readonly<Record<string, unknown>> = {}): Promise<boolean> {
  const { chainLength } = mergeConfig(config);
  return isProven(
    {
      domain: (epoch, { members }) => domainOf(genesisTip(epoch, members, chainLength)),
      read(bytes, table) {
        const read = readCommitProof(bytes, { table, chainLength });
        return read === null ? null : { bundleIds: read.proof.bundleIds, statements: read.statements };
      },
    },
    claim,
  );
}

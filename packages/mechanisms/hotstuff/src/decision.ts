/** @file `@hypersync/mechanism-hotstuff/decision`: verifies a decision's certificate outside the cluster. */
import { isProven, type DecisionClaim } from '@hypersync/consensus-kit';
import { domainOf, genesisTip } from './chain/block.ts';
import { readCommitProof } from './chain/commit-proof.ts';
import { mergeConfig } from './config.ts';

export type { DecisionClaim };

/**
 * Resolves to true if `claim.certificate` proves that the members decided `claim.value` in `claim.epoch`. It needs only
 * the member list and a way to verify the members' signatures.
 * @param config The cluster's mechanism settings, of which `chainLength` matters. Omitted keys take their defaults.
 */
export function isDecided(claim: DecisionClaim, config: Readonly<Record<string, unknown>> = {}): Promise<boolean> {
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

/** @file `@hypersync/mechanism-tendermint/decision`: verifies a decision's certificate outside the cluster. */
import { hashKey, isProven, type DecisionClaim } from '@hypersync/consensus-kit';
import { domainOf, genesisId } from './chain/block.ts';
import { mergeConfig } from './config.ts';
import { readDecisionProof } from './chain/decision-proof.ts';
import { signersOf } from './chain/vote.ts';

export type { DecisionClaim };

/**
 * Resolves to true if `claim.certificate` proves that the members decided `claim.value` in `claim.epoch`. Votes are
 * weighed by the epoch's initial validator set.
 * @param config The cluster's mechanism settings. Omitted keys take their defaults.
 */
export function isDecided(claim: DecisionClaim, config: Readonly<Record<string, unknown>> = {}): Promise<boolean> {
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

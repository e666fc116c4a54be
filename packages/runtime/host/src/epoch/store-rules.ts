import { WeightedVotingSystem } from '@hypersync/governance';
import type { Descriptor, Member, NodeId } from '@hypersync/interface';
import type { EpochRules } from '@hypersync/state';
import type { Epoch } from './epoch.ts';
import { capsStakes, faultModelOf, votingMembers } from './fault-model.ts';
import { storeSettingsOf } from './features.ts';
import { capsAllVotes, featureVersionOf } from './old-rules.ts';

/**
 * Returns the rules of the built-in store in an epoch. Under the Byzantine fault model, a lease expires only when
 * members with more than a third of the voting weight have voted for its expiry.
 */
export function storeRulesOf(epoch: Epoch, descriptor: Descriptor): EpochRules {
  const voters = expiryVoters(epoch, descriptor);
  const total = voters.reduce((sum, { weight }) => sum + weight, 0);
  const weights = new Map(voters.map(({ id, weight }) => [id, weight]));
  const mayExpire = (ids: readonly NodeId[]): boolean =>
    descriptor.faults.model === 'crash' || 3 * ids.reduce((sum, id) => sum + (weights.get(id) ?? 0), 0) > total;
  const members = new Set(epoch.members.map(({ id }) => id));
  const isMember = (id: NodeId): boolean => members.has(id);
  return { ...storeSettingsOf(epoch), featureVersion: featureVersionOf(epoch), isMember, mayExpire };
}

/**
 * Returns the members with the weights that count for the expiry of a lease. In an old epoch, capped stakes keep their
 * rounding remainders. A replay must expire a lease at the same log entry as the release that wrote the log, and one
 * millionth of the weight can decide whether a third is exceeded.
 */
function expiryVoters(epoch: Epoch, descriptor: Descriptor): readonly Member[] {
  if (!capsStakes(epoch) || capsAllVotes(epoch)) return votingMembers(faultModelOf(descriptor, epoch));
  const voting = new WeightedVotingSystem({ minimumStake: 1n });
  for (const { id, weight } of epoch.members) voting.registerNode(id, BigInt(weight));
  return voting.calculateWeights().map(({ nodeId, weight }) => ({ id: nodeId, weight }));
}

import { WeightedVotingSystem } from '@hypersync/governance';
import type { Descriptor, Member, NodeId } from '@hypersync/interface';
import type { EpochRules } from '@hypersync/state';
import type { Epoch } from './epoch.ts';
import { featureVersionOf, mechanismConfigOf, storeSettingsOf } from './features.ts';
import { quorumOf } from './quorum.ts';

/** Under the Byzantine fault model, a lease expires only on the word of more than a third of the voting weight. */
export function storeRulesOf(epoch: Epoch, descriptor: Descriptor): EpochRules {
  const voters = votersOf(epoch, descriptor);
  const total = voters.reduce((sum, { weight }) => sum + weight, 0);
  const weights = new Map(voters.map(({ id, weight }) => [id, weight]));
  const mayExpire = (ids: readonly NodeId[]): boolean =>
    descriptor.faults.model === 'crash' || 3 * ids.reduce((sum, id) => sum + (weights.get(id) ?? 0), 0) > total;
  const members = new Set(epoch.members.map(({ id }) => id));
  const isMember = (id: NodeId): boolean => members.has(id);
  return { ...storeSettingsOf(epoch), featureVersion: featureVersionOf(epoch), isMember, mayExpire };
}

/** The weights must follow from the epoch record alone, so capped stakes count without reputation and uptime. */
function votersOf(epoch: Epoch, descriptor: Descriptor): readonly Member[] {
  if (mechanismConfigOf(epoch)['weighting'] !== 'capped') return quorumOf(descriptor, epoch).voters;
  const voting = new WeightedVotingSystem({ minimumStake: 1n });
  for (const { id, weight } of epoch.members) voting.registerNode(id, BigInt(weight));
  return voting.calculateWeights().map(({ nodeId, weight }) => ({ id: nodeId, weight }));
}

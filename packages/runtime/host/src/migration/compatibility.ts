import type { Descriptor, Guarantee } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import { faultyStores, votingMembers, type Electorate } from '../epoch/fault-model.ts';
import { kindOf } from '../epoch-kinds/kind-of.ts';
import { capsAllVotes } from '../epoch/old-rules.ts';

/**
 * Whether a cluster can migrate from one mechanism to another.
 *
 * - `direct`: nothing is lost.
 * - `consent`: guarantees or data are lost, so the operator must approve.
 * - `refused`: the migration is impossible.
 */
export type MigrationAssessment =
  | { readonly kind: 'direct' }
  | { readonly kind: 'consent'; readonly losses: readonly string[] }
  | { readonly kind: 'refused'; readonly reason: string };

/**
 * Ranks the guarantees by strength. Approximate agreement is a special case, because it holds a point instead of keys.
 */
const STRENGTH: Readonly<Record<Guarantee, number>> = {
  'total-order': 4,
  register: 3,
  causal: 2,
  convergent: 1,
  approximate: 0,
};

const LOST: Readonly<Record<Exclude<Guarantee, 'approximate'>, string>> = {
  'total-order': 'total order (conditional writes and custom state machines)',
  register: 'linearizable reads',
  causal: 'causal consistency',
  convergent: 'replicated data types',
};

/**
 * Returns the minimum number of members that the operator must ask to end an epoch. Byzantine members do not trust
 * relayed migration requests, so the request must go directly to members with more than a third of the voting weight,
 * or to more members than `faultyStores`.
 *
 * The mechanism counts these requests in its log, and in an old epoch it does not cap their stakes.
 */
export function requiredAuthorizers(
  { faults, capabilities }: Pick<Descriptor, 'faults'> & Partial<Pick<Descriptor, 'capabilities'>>,
  epoch: Electorate & Pick<Epoch, 'featureVersion'>,
): number {
  if (faults.model === 'crash') return faultyStores(epoch.config) + 1;
  const config = capsAllVotes(epoch) ? epoch.config : {};
  const voters = votingMembers({ ...epoch, config, ...(capabilities && { capabilities }) });
  const weights = voters.map(({ weight }) => weight).sort((a, b) => b - a);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  let count = 0;
  let askedWeight = 0;
  while (3 * askedWeight <= total) askedWeight += weights[count++]!;
  return count;
}

/**
 * Determines whether a migration between two mechanisms is possible and what it loses. The result depends only on the
 * descriptors, so it is the same on every node. A plan adds what the cluster's data loses.
 */
export function assessMigration(from: Descriptor, to: Descriptor): MigrationAssessment {
  if (from.capabilities.stop === 'none')
    return { kind: 'refused', reason: `Mechanism "${from.id}" does not support ending an epoch` };
  if (!kindOf(from).canHandOver(kindOf(to), to.id === from.id)) {
    const reason = `Members running "${from.id}" may end with different values, which only a total-order mechanism can reconcile. Migrate to one of those first`;
    return { kind: 'refused', reason };
  }
  const losses = [...lostGuarantees(from, to), ...lostState(from, to), ...lostTolerance(from, to)];
  return losses.length === 0 ? { kind: 'direct' } : { kind: 'consent', losses };
}

function lostGuarantees(from: Descriptor, to: Descriptor): readonly string[] {
  if (from.guarantee === 'approximate' || STRENGTH[to.guarantee] >= STRENGTH[from.guarantee]) return [];
  return [LOST[from.guarantee]];
}

function lostState(from: Descriptor, to: Descriptor): readonly string[] {
  if (from.guarantee === 'approximate' && to.guarantee === 'approximate')
    return from.id === to.id ? [] : ['the last agreed point, if it is not in the new space'];
  if (to.guarantee === from.guarantee && to.guarantee !== 'convergent') return [];
  if (to.guarantee === 'approximate')
    return [
      'all state except a point stored under the key "value", which stands as the result until the members agree',
    ];
  const types: readonly string[] = from.operations;
  if (types.includes('mutate') && to.id !== from.id)
    return ['data types (counters, sets and texts become text or JSON)'];
  return [];
}

function lostTolerance(from: Descriptor, to: Descriptor): readonly string[] {
  const losesTolerance = from.faults.model === 'byzantine' && to.faults.model === 'crash';
  return losesTolerance ? ['Byzantine fault tolerance'] : [];
}

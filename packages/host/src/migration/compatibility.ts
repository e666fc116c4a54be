import type { Descriptor, Guarantee, Member } from '@hypersync/interface';
import { faultyStores, sealsSameState } from '../epoch/fault-model.ts';
import type { PlainConfig } from '../plugins/config.ts';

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
 */
export function requiredAuthorizers(
  { faults }: Pick<Descriptor, 'faults'>,
  members: readonly Member[],
  config: PlainConfig = {},
): number {
  if (faults.model === 'crash') return faultyStores(config) + 1;
  const weights = members.map(({ weight }) => weight).sort((a, b) => b - a);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  let count = 0;
  for (let asked = 0; 3 * asked <= total; asked += weights[count++]!);
  return count;
}

/** Whether the mechanism can make progress with only the `available` members. */
export function hasQuorum(
  { faults }: Pick<Descriptor, 'faults'>,
  config: PlainConfig,
  members: readonly Member[],
  available: readonly Member[],
): boolean {
  const [total, availableWeight] = [weightOf(members), weightOf(available)];
  const byzantine = faultyStores(config);
  const heaviest = members.toSorted((a, b) => b.weight - a.weight).slice(0, byzantine);
  if (byzantine > 0) return 2 * availableWeight > total + weightOf(heaviest);
  const most = largerQuorum(config, 'readQuorum', 'writeQuorum', members.length);
  if (most !== null) return available.length >= most;
  const percent = largerQuorum(config, 'readPercent', 'writePercent', 100);
  if (percent !== null) return availableWeight * 100 >= percent * total;
  const { numerator, denominator } = faults.liveness;
  return availableWeight === total || (total - availableWeight) * denominator < numerator * total;
}

/**
 * Returns the larger of two intersecting quorums, deriving one from the other if necessary. Returns null if neither is
 * configured.
 */
function largerQuorum(config: PlainConfig, one: string, other: string, whole: number): number | null {
  const [a, b] = [numberIn(config, one), numberIn(config, other)];
  return a + b === 0 ? null : Math.max(a || whole + 1 - b, b || whole + 1 - a);
}

function numberIn(config: PlainConfig, key: string): number {
  const value = config[key];
  return typeof value === 'number' ? value : 0;
}

const weightOf = (members: readonly Member[]): number => members.reduce((sum, { weight }) => sum + weight, 0);

/**
 * Determines whether a migration between two mechanisms is possible and what it loses. The result depends only on the
 * descriptors, so it is the same on every node. The table in the migration guide is generated from it.
 */
export function assessMigration(from: Descriptor, to: Descriptor): MigrationAssessment {
  if (from.capabilities.stop === 'none')
    return { kind: 'refused', reason: `Mechanism "${from.id}" does not support ending an epoch` };
  const cannotReconcile = !sealsSameState(from) && to.guarantee !== 'total-order' && to.guarantee !== from.guarantee;
  if (cannotReconcile) {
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
    return ['all state except a point stored under the key "value", which becomes the first input'];
  const types: readonly string[] = from.operations;
  if (types.includes('mutate') && to.id !== from.id)
    return ['data types (counters, sets and texts become plain values)'];
  return [];
}

function lostTolerance(from: Descriptor, to: Descriptor): readonly string[] {
  const losesTolerance = from.faults.model === 'byzantine' && to.faults.model === 'crash';
  return losesTolerance ? ['Byzantine fault tolerance'] : [];
}

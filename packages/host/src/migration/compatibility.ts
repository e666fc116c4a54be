import type { Descriptor, Guarantee, Member } from '@hypersync/interface';
import { endsAlike, faultyStores } from '../epoch/fault-model.ts';
import type { PlainConfig } from '../plugins/config.ts';

/**
 * Whether a cluster can go on from one mechanism to another. `direct`: it promises as much as before. `consent`: something is
 * lost, which a person must have read. `refused`: there is no way.
 */
export type Move =
  | { readonly kind: 'direct' }
  | { readonly kind: 'consent'; readonly losses: readonly string[] }
  | { readonly kind: 'refused'; readonly reason: string };

/** What a client may rely on, from much to little. Approximate agreement stands apart: it has points, not keys. */
const STRENGTH: Readonly<Record<Guarantee, number>> = {
  'total-order': 4,
  register: 3,
  causal: 2,
  convergent: 1,
  approximate: 0,
};

const LOST: Readonly<Record<Exclude<Guarantee, 'approximate'>, string>> = {
  'total-order': 'one order of all operations: comparisons before a write, and applications of your own',
  register: 'reads that see every earlier write',
  causal: 'effects that never show before their causes',
  convergent: 'replicated data types',
};

/**
 * How many members have to be asked to end an epoch, at least. Where members may lie, no host believes another that an operator wants
 * it: more than a third of the votes must have heard it from the operator, or more members than the configuration lets lie.
 */
export function askersOf(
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

/** Whether the mechanism can still decide when only those of its members are `here`. */
export function canGoOn(
  { faults }: Pick<Descriptor, 'faults'>,
  config: PlainConfig,
  members: readonly Member[],
  here: readonly Member[],
): boolean {
  const [total, present] = [weightOf(members), weightOf(here)];
  const lying = faultyStores(config);
  const heaviest = members.toSorted((a, b) => b.weight - a.weight).slice(0, lying);
  if (lying > 0) return 2 * present > total + weightOf(heaviest);
  const most = largerQuorum(config, 'readQuorum', 'writeQuorum', members.length);
  if (most !== null) return here.length >= most;
  const percent = largerQuorum(config, 'readPercent', 'writePercent', 100);
  if (percent !== null) return present * 100 >= percent * total;
  const { numerator, denominator } = faults.liveness;
  return present === total || (total - present) * denominator < numerator * total;
}

/** Of two quorums that have to meet, where one may follow from the other; null where neither is configured. */
function largerQuorum(config: PlainConfig, one: string, other: string, whole: number): number | null {
  const [a, b] = [numberIn(config, one), numberIn(config, other)];
  return a + b === 0 ? null : Math.max(a || whole + 1 - b, b || whole + 1 - a);
}

function numberIn(config: PlainConfig, key: string): number {
  const value = config[key];
  return typeof value === 'number' ? value : 0;
}

const weightOf = (members: readonly Member[]): number => members.reduce((sum, { weight }) => sum + weight, 0);

/** Pure: the same on every node, and the source of the table in the migration guide. */
export function judgeMove(from: Descriptor, to: Descriptor): Move {
  if (from.capabilities.stop === 'none') return { kind: 'refused', reason: `${from.id} cannot end an epoch` };
  const apart = !endsAlike(from) && to.guarantee !== 'total-order' && to.guarantee !== from.guarantee;
  if (apart) {
    const reason = `members of ${from.id} may end with different values, which only a total-order mechanism can settle: move to one first`;
    return { kind: 'refused', reason };
  }
  const losses = [...lostPromises(from, to), ...lostState(from, to), ...lostTolerance(from, to)];
  return losses.length === 0 ? { kind: 'direct' } : { kind: 'consent', losses };
}

function lostPromises(from: Descriptor, to: Descriptor): readonly string[] {
  if (from.guarantee === 'approximate' || STRENGTH[to.guarantee] >= STRENGTH[from.guarantee]) return [];
  return [LOST[from.guarantee]];
}

function lostState(from: Descriptor, to: Descriptor): readonly string[] {
  if (from.guarantee === 'approximate' && to.guarantee === 'approximate')
    return from.id === to.id ? [] : ['the point agreed on last, where the new space does not have it'];
  if (to.guarantee === from.guarantee && to.guarantee !== 'convergent') return [];
  if (to.guarantee === 'approximate')
    return ['all state but a point under the key "value", which becomes the first reading'];
  const types: readonly string[] = from.operations;
  if (types.includes('mutate') && to.id !== from.id)
    return ['data types: counters, sets and texts become plain values'];
  return [];
}

function lostTolerance(from: Descriptor, to: Descriptor): readonly string[] {
  const lies = from.faults.model === 'byzantine' && to.faults.model === 'crash';
  return lies ? ['protection against members that lie'] : [];
}

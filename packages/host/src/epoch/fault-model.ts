import type { Descriptor, FaultBounds, Member } from '@hypersync/interface';
import type { PlainConfig } from '../plugins/config.ts';

/** The members of an epoch, and what their mechanism bears. */
export interface Electorate {
  readonly members: readonly Member[];
  readonly faults: FaultBounds;
  readonly config: PlainConfig;
}

/** Where crashes are borne, and lies only as far as the configuration says: how many members may lie. */
export function faultyStores(config: PlainConfig): number {
  const { faultyStores: count } = config;
  return typeof count === 'number' ? count : 0;
}

/** More members say so than may lie. */
export function isHonest({ members, faults, config }: Electorate, says: (member: Member) => boolean): boolean {
  const saying = members.filter(says);
  if (faults.model === 'crash') return saying.length > faultyStores(config);
  const weigh = (some: readonly Member[]): number => some.reduce((sum, { weight }) => sum + weight, 0);
  return weigh(saying) * faults.safety.denominator >= faults.safety.numerator * weigh(members);
}

/** Whether an epoch ends only once every member has said where it stopped, or was given up. */
export function endsWithAll({ guarantee }: Descriptor): boolean {
  return guarantee === 'causal' || guarantee === 'convergent';
}

/**
 * Whether all members end an epoch with the same state. Registers: writes that were never acknowledged may be known to some
 * only. Approximate agreement: outputs are close, not equal.
 */
export function endsAlike({ guarantee }: Descriptor): boolean {
  return guarantee !== 'register' && guarantee !== 'approximate';
}

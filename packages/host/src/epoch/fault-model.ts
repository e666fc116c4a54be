import type { Descriptor, FaultBounds, Member } from '@hypersync/interface';
import type { PlainConfig } from '../plugins/config.ts';

/** The members of an epoch, and the faults that its mechanism and configuration tolerate. */
export interface Electorate {
  readonly members: readonly Member[];
  readonly faults: FaultBounds;
  readonly config: PlainConfig;
}

/** Returns how many Byzantine members a crash-tolerant mechanism is configured to tolerate. */
export function faultyStores(config: PlainConfig): number {
  const { faultyStores: count } = config;
  return typeof count === 'number' ? count : 0;
}

/** Whether more members satisfy the predicate than may be Byzantine, so that at least one of them is honest. */
export function isHonest({ members, faults, config }: Electorate, says: (member: Member) => boolean): boolean {
  const saying = members.filter(says);
  if (faults.model === 'crash') return saying.length > faultyStores(config);
  const weigh = (some: readonly Member[]): number => some.reduce((sum, { weight }) => sum + weight, 0);
  return weigh(saying) * faults.safety.denominator >= faults.safety.numerator * weigh(members);
}

/** Whether an epoch ends only after every member has reported its final position or has been declared lost. */
export function endsWithAll({ guarantee }: Descriptor): boolean {
  return guarantee === 'causal' || guarantee === 'convergent';
}

/**
 * Whether all members end an epoch with the same state. With registers, unacknowledged writes may have reached only
 * some members. With approximate agreement, outputs are close but not equal.
 */
export function endsAlike({ guarantee }: Descriptor): boolean {
  return guarantee !== 'register' && guarantee !== 'approximate';
}

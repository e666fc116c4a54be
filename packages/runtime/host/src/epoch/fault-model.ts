import type { Descriptor, FaultBounds, Member, NodeId } from '@hypersync/interface';
import type { PlainConfig } from '../plugins/config.ts';

/** The members of an epoch, and the faults that its mechanism and configuration tolerate. */
export interface FaultModel {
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
export function includesHonestMember(
  { members, faults, config }: FaultModel,
  predicate: (member: Member) => boolean,
): boolean {
  const matching = members.filter(predicate);
  if (faults.model === 'crash') return matching.length > faultyStores(config);
  return weigh(matching) * faults.safety.denominator >= faults.safety.numerator * weigh(members);
}

/** How long a member's word counts that it has received a request from its operator. */
export const AUTHORIZATION_MS = 30_000;

/** Whether the others act on a request that these members have each received, by the same rule as for a migration. */
export function canAuthorize({ members, faults, config }: FaultModel, ids: readonly NodeId[]): boolean {
  const askers = members.filter(({ id }) => ids.includes(id));
  return faults.model === 'crash' ? askers.length > faultyStores(config) : 3 * weigh(askers) > weigh(members);
}

const weigh = (some: readonly Member[]): number => some.reduce((sum, { weight }) => sum + weight, 0);

/**
 * Returns the value that more than half of the members claim, if one of those must be honest; otherwise null. The
 * majority is by count, because a member's weight says nothing about its disk.
 */
export function majorityClaim(model: FaultModel, claims: ReadonlyMap<NodeId, string>): string | null {
  for (const value of new Set(claims.values())) {
    const claimsIt = ({ id }: Member): boolean => claims.get(id) === value;
    const isMajority = 2 * model.members.filter(claimsIt).length > model.members.length;
    if (isMajority && includesHonestMember(model, claimsIt)) return value;
  }
  return null;
}

/** Whether an epoch ends only after every member has reported its final position or has been declared lost. */
export function needsAllToSeal({ guarantee }: Descriptor): boolean {
  return guarantee === 'causal' || guarantee === 'convergent';
}

/**
 * Whether all members end an epoch with the same state. With registers, unacknowledged writes may have reached only
 * some members. With approximate agreement, outputs are close but not equal.
 */
export function sealsSameState({ guarantee }: Descriptor): boolean {
  return guarantee !== 'register' && guarantee !== 'approximate';
}

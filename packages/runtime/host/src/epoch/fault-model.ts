import { capStakes } from '@hypersync/governance';
import type { Descriptor, FaultBounds, Member, NodeId } from '@hypersync/interface';
import type { PlainConfig } from '../plugins/config.ts';
import type { Epoch } from './epoch.ts';
import { mechanismConfigOf } from './features.ts';

/** The members of an epoch, and the faults that its mechanism and configuration tolerate. */
export interface FaultModel {
  /** The members with their recorded weights, which need not be their votes. */
  readonly members: readonly Member[];
  readonly faults: FaultBounds;
  readonly config: PlainConfig;
  /** Under governance, the recorded weights are already capped. */
  readonly governance?: NonNullable<Epoch['governance']>;
  /** If this is absent, the mechanism is assumed to apply weights. */
  readonly capabilities?: Pick<Descriptor['capabilities'], 'weights'>;
}

/** What the voting weights of an epoch follow from. */
export type Electorate<M extends Member = Member> = Omit<FaultModel, 'faults' | 'members'> & {
  readonly members: readonly M[];
};

/** Combines an epoch's record with what its mechanism declares. */
export function faultModelOf({ faults, capabilities }: Descriptor, epoch: Epoch): FaultModel & Epoch {
  return { ...epoch, faults, capabilities };
}

/** Whether the mechanism takes the recorded weights as stakes, which it caps. */
export const capsStakes = (epoch: Electorate): boolean => mechanismConfigOf(epoch)['weighting'] === 'capped';

/** The capped stakes of each list of members. Capping is costly, and some callers count once for every member. */
const capped = new WeakMap<readonly Member[], ReadonlyMap<NodeId, number>>();

/**
 * Returns the members with the weights that their votes have when the epoch begins. Every count of votes starts here.
 * It needs no running mechanism, so a node without data and a third party get the same result as a member. It returns
 * `members` itself if the recorded weights apply.
 */
export function votingMembers<M extends Member>(
  electorate: Electorate<M>,
  capabilities = electorate.capabilities,
): readonly M[] {
  const { members } = electorate;
  const allWeigh = (value?: number): boolean => members.every(({ weight }) => weight === value);
  if (capabilities?.weights === false) return allWeigh(1) ? members : members.map((one) => ({ ...one, weight: 1 }));
  if (!capsStakes(electorate) || allWeigh(members[0]?.weight)) return members;
  const weights = capped.get(members) ?? capStakes(members);
  capped.set(members, weights);
  return members.map((member) => ({ ...member, weight: weights.get(member.id) ?? 0 }));
}

/** Returns how many Byzantine members a crash-tolerant mechanism is configured to tolerate. */
export function faultyStores(config: PlainConfig): number {
  const { faultyStores: count } = config;
  return typeof count === 'number' ? count : 0;
}

/**
 * Whether at least one of the members that satisfy the predicate must be honest. Under the crash fault model, they must
 * outnumber `faultyStores`. Otherwise their share of the voting weight must reach the mechanism's safety bound.
 */
export function includesHonestMember(model: FaultModel, predicate: (member: Member) => boolean): boolean {
  const { members, faults, config } = model;
  if (faults.model === 'crash') return members.filter(predicate).length > faultyStores(config);
  const voters = votingMembers(model);
  const matching = voters.filter((_, i) => predicate(members[i]!));
  return weigh(matching) * faults.safety.denominator >= faults.safety.numerator * weigh(voters);
}

/** How long a member's statement that it has received a request from its operator stays valid. */
export const AUTHORIZATION_MS = 30_000;

/**
 * Whether enough members have received an operator's request for the other members to act on it. That takes more than
 * `faultyStores` members under the crash fault model, and otherwise more than a third of the voting weight.
 */
export function canAuthorize(model: FaultModel, ids: readonly NodeId[]): boolean {
  const voters = votingMembers(model);
  const askers = voters.filter(({ id }) => ids.includes(id));
  return model.faults.model === 'crash'
    ? askers.length > faultyStores(model.config)
    : 3 * weigh(askers) > weigh(voters);
}

const weigh = (some: readonly Member[]): number => some.reduce((sum, { weight }) => sum + weight, 0);

/**
 * Returns the value that more than half of the members claim, if at least one of those members must be honest;
 * otherwise null. The majority is by count, because a member's weight says nothing about its disk.
 */
export function majorityClaim(model: FaultModel, claims: ReadonlyMap<NodeId, string>): string | null {
  for (const value of new Set(claims.values())) {
    const claimsIt = ({ id }: Member): boolean => claims.get(id) === value;
    const isMajority = 2 * model.members.filter(claimsIt).length > model.members.length;
    if (isMajority && includesHonestMember(model, claimsIt)) return value;
  }
  return null;
}

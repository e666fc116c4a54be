/** @file How a node judges its own state by what the members claim to have. */
import type { NodeId } from '@hypersync/interface';
import { faultModelOf, includesHonestMember, majorityClaim } from '../epoch/fault-model.ts';
import { quorumOf } from '../epoch/quorum.ts';
import type { EpochMember } from '../member/epoch-member.ts';

/**
 * - `agrees`: a majority has this node's state.
 * - `confirmed`: no majority is known, but members that can commit without the rest have this node's state.
 * - `differs`: a majority has one other state. `others` are its members.
 * - `contradicted`: a majority or a quorum by weight has other states, but no majority is known to share one.
 * - `disputed`: `others` have another state, and the remaining members could decide either way.
 * - `undecided`: too few members have made a claim.
 */
export type Verdict = { readonly kind: 'agrees' | 'confirmed' | 'undecided' } | Objection;

/** A verdict against a node's state. */
export interface Objection {
  readonly kind: 'differs' | 'contradicted' | 'disputed';
  readonly others: readonly NodeId[];
}

export const isObjection = (verdict: Verdict): verdict is Objection => 'others' in verdict;
export const isConsent = ({ kind }: Verdict): boolean => kind === 'agrees' || kind === 'confirmed';
/** Whether no further claim can change a verdict. */
export const isFinal = ({ kind }: Verdict): boolean => kind === 'agrees' || kind === 'differs';

/** Judges a member's own claim. Only a majority or a quorum can stop a node, and only a majority can repair it. */
export function judge({ self, descriptor, genesis }: EpochMember, claims: ReadonlyMap<NodeId, string>): Verdict {
  const model = faultModelOf(descriptor, genesis.epoch);
  const own = claims.get(self);
  if (own === undefined) return { kind: 'undecided' };
  const claiming = (isIt: (claim: string) => boolean): NodeId[] =>
    model.members.flatMap(({ id }) => (claims.has(id) && isIt(claims.get(id)!) ? id : []));
  const majority = majorityClaim(model, claims);
  if (majority === own) return { kind: 'agrees' };
  if (majority !== null) return { kind: 'differs', others: claiming((claim) => claim === majority) };

  const [same, others] = [claiming((claim) => claim === own), claiming((claim) => claim !== own)];
  const hasHonest = (ids: readonly NodeId[]): boolean => includesHonestMember(model, ({ id }) => ids.includes(id));
  const quorum = quorumOf(descriptor, model);
  const isOutvoted = 2 * others.length > model.members.length || quorum.isMetBy(others);
  if (hasHonest(others)) return { kind: isOutvoted ? 'contradicted' : 'disputed', others };
  const isEnough = descriptor.faults.model === 'crash' ? quorum.isMetBy(same) : hasHonest(same);
  return { kind: isEnough ? 'confirmed' : 'undecided' };
}

/** Asks the members at once, and resolves when all have answered or `isEnough` holds. `ask` must not reject. */
export function askUntil(
  ids: readonly NodeId[],
  ask: (id: NodeId) => Promise<void>,
  isEnough: () => boolean,
): Promise<unknown> {
  const { promise, resolve } = Promise.withResolvers<void>();
  return Promise.race([promise, Promise.all(ids.map((id) => ask(id).then(() => isEnough() && resolve())))]);
}

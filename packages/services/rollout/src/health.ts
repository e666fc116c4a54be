/**
 * @file Combines the members' own judgements of the cluster's health with what is known about their containers. Quorum
 * rules stay in the members.
 */
import type { Availability } from '@hypersync/base/may-stop';
import type { Judgement } from './report.ts';

/** The health of a cluster, as the rollout sees it. */
export interface Health extends Availability {
  readonly hasQuorum: boolean;
}

/** What is known about the members. */
export interface Evidence {
  readonly judgements: readonly Judgement[];
  /**
   * The members that pass their readiness probe, but that an access policy or a network policy keeps the rollout from
   * asking.
   */
  readonly hidden: readonly string[];
  /** Whether a member's container is gone or about to be, which its peers may not have noticed yet. */
  readonly isStopping: (id: string) => boolean;
}

/**
 * Combines the evidence conservatively: a member is up, and a set of members is a quorum, only if every ready member
 * says so.
 */
export function combineJudgements(members: readonly string[], { judgements, hidden, isStopping }: Evidence): Health {
  const ready = judgements.filter(({ isReady }) => isReady);
  const running = members.filter((id) => !isStopping(id));
  if (ready.length === 0) {
    // Only readiness is known. A ready member has a quorum, and three members or more are assumed to tolerate one loss.
    const up = running.filter((id) => hidden.includes(id));
    const isQuorum = (ids: readonly string[]): boolean => members.length > 2 && ids.length >= members.length - 1;
    return { members, up, isQuorum, hasQuorum: up.length > 0 };
  }
  const up = running.filter((id) => ready.every((judgement) => judgement.up.includes(id)));
  const isQuorum = (ids: readonly string[]): boolean =>
    ready.every((judgement) => judgement.up.filter((id) => !ids.includes(id)).length <= judgement.mayStillFail);
  return { members, up, isQuorum, hasQuorum: isQuorum(up) };
}

export const areAllUp = ({ members, up }: Health): boolean => up.length > 0 && up.length === members.length;

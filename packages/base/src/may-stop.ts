/** @file The one rule by which an upgrade, the chart's rollout and Compose decide whether a member may stop. */

/** What is known about the members of a cluster at one moment. */
export interface Availability {
  readonly members: readonly string[];
  /** The members that count toward the quorum. */
  readonly up: readonly string[];
  /** Whether the cluster can commit a write with only these members. */
  readonly isQuorum: (members: readonly string[]) => boolean;
}

/**
 * Whether the cluster keeps its quorum while this member is stopped.
 *
 * @param allowDowntime The operator accepts a pause in a cluster that needs this member even when all are up. It never
 *   lets a member stop while another is down, because that pause would last until the other is repaired.
 */
export function mayStop(
  member: string,
  { members, up, isQuorum }: Availability,
  { allowDowntime }: { readonly allowDowntime: boolean },
): boolean {
  const others = members.filter((id) => id !== member);
  const healthy = others.filter((id) => up.includes(id));
  return isQuorum(healthy) || (allowDowntime && healthy.length === others.length);
}

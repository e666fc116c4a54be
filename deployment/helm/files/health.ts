/** @file Combines the members' judgement of the cluster with what Kubernetes knows about their pods. */
import type { Report } from './members.ts';
import type { Pod } from './pods.ts';

export interface Health {
  readonly members: readonly string[];
  readonly up: readonly string[];
  /** How many more members may stop. It is negative without a quorum. */
  readonly spare: number;
  readonly leader: string | null;
  readonly isMigrating: boolean;
  readonly minMembers: number;
}

/**
 * Takes the worst of the ready members' reports.
 *
 * @param members The recorded members.
 * @param isStopping Whether a member's pod is gone or about to be, which its peers may not have noticed yet.
 */
export function judgeHealth(
  members: readonly string[],
  reports: readonly Report[],
  pods: readonly Pod[],
  isStopping: (id: string) => boolean,
): Health {
  const ready = reports.filter(({ isReady }) => isReady);
  const shared = {
    members,
    leader: ready[0]?.leader ?? null,
    isMigrating: reports.some(({ isMigrating }) => isMigrating),
    minMembers: reports[0]?.minMembers ?? 1,
  };
  if (ready.length > 0) {
    const up = members.filter((id) => !isStopping(id) && ready.every((report) => report.up.includes(id)));
    const spares = ready.map((report) => report.mayStillFail - (report.up.length - up.length));
    return { ...shared, up, spare: Math.min(...spares) };
  }
  // An access policy or a network policy may keep the rollout from asking. Readiness is then all that it knows.
  const isHidden = ({ isReady, answer }: Pod): boolean => isReady && answer.kind === 'none';
  const up = members.filter((id) => !isStopping(id) && pods.some((pod) => pod.id === id && isHidden(pod)));
  const spare = up.length === members.length && members.length > 2 ? 1 : 0;
  return { ...shared, up, spare: up.length === 0 ? -1 : spare };
}

export const areAllUp = ({ members, up }: Health): boolean => up.length > 0 && up.length === members.length;

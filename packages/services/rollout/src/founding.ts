/** @file Keeps the record of the cluster, and decides which pods may found it. */
import type { Report } from './members.ts';
import type { Pod } from './pods.ts';
import type { ClusterRecord, Member, Membership } from './record.ts';

/** What the rollout knows when it updates the record of the cluster. */
export interface FoundingFacts {
  /** The UID of the StatefulSet. */
  readonly owner: string;
  /** Whether it has adopted the running pods of a StatefulSet that was deleted with `--cascade=orphan`. */
  readonly hasAdopted: boolean;
  readonly replicas: number;
  /** The chart's value. */
  readonly mechanism: string;
  readonly candidates: readonly Member[];
  readonly pods: readonly Pod[];
}

/**
 * Returns the members' reports of the newest epoch. Other nodes are ignored, because a retained volume may hold a
 * removed member or another cluster.
 */
export function currentReports(pods: readonly Pod[], known: Membership | null): readonly Report[] {
  const isKnown = ({ node, clusterId }: Report): boolean =>
    known === null || ((known.clusterId ?? clusterId) === clusterId && known.members.some(({ id }) => id === node));
  const reports = pods.flatMap(({ answer }) => (answer.kind === 'report' ? answer.report : []));
  const own = reports.filter((report) => report.isFounded && isKnown(report));
  const newest = Math.max(...own.map(({ epoch }) => epoch));
  return own.filter(({ epoch }) => epoch === newest);
}

/**
 * Returns the record for the present pods, or null while it is unknown whether their volumes hold a cluster. A
 * StatefulSet founds a cluster at most once, and only if all of its pods start without data.
 */
export function nextRecord(stored: ClusterRecord | null, facts: FoundingFacts): ClusterRecord | null {
  const { owner, candidates, replicas } = facts;
  const own = stored !== null && (stored.owner === owner || facts.hasAdopted) ? { ...stored, owner } : null;
  const founders = own?.founders ?? {};
  const founded = membershipOf(own?.founded ?? null, stored?.founded ?? null, facts);
  if (founded !== null) return { ...own, owner, founders, founded, candidates };

  const pods = facts.pods.filter(({ isTerminating }) => !isTerminating);
  const isUnused = ({ wasBlank, wasReady, answer }: Pod): boolean =>
    (wasBlank && !wasReady) || answer.kind === 'report';
  if (replicas === 0 || pods.length !== replicas || !pods.every(isUnused)) return own;
  // A running founder has been configured with the other founders, so their names can no longer change.
  const isUnderWay = pods.some(({ name, node }) => name in founders && node === 'running');
  const chosen = pods.filter(({ name }) => !isUnderWay || name in founders);
  // Neither can the mechanism, once a founder's node has started with it.
  const hasStarted = pods.some(({ name, uid, answer }) => founders[name] === uid && answer.kind !== 'none');
  const mechanism = (hasStarted ? own?.mechanism : undefined) ?? facts.mechanism;
  const uids = Object.fromEntries(chosen.map(({ name, uid }) => [name, uid]));
  return { owner, founders: uids, mechanism, founded, candidates };
}

/**
 * Returns the cluster's current membership, or null if no founded cluster is known.
 * @param own The recorded cluster, if it belongs to this StatefulSet.
 * @param earlier The recorded cluster, even if it belongs to a StatefulSet that has been deleted.
 */
function membershipOf(own: Membership | null, earlier: Membership | null, facts: FoundingFacts): Membership | null {
  const known = currentReports(facts.pods, earlier);
  const reports = own === null && known.length === 0 ? currentReports(facts.pods, null) : known;
  const report = reports.find(({ isReady }) => isReady) ?? reports[0];
  if (report === undefined) {
    // A policy may keep the rollout from asking the nodes, but a ready pod proves that the cluster is founded.
    const isHidden = facts.pods.some(({ isReady, answer }) => isReady && answer.kind === 'none');
    return own ?? (isHidden ? { clusterId: null, epoch: 0, mechanism: '', members: facts.candidates } : null);
  }
  const { clusterId, epoch, mechanism, members } = report;
  const isBehind = known.length > 0 && earlier !== null && epoch < earlier.epoch && !report.isReady;
  return isBehind ? earlier : { clusterId, epoch, mechanism, members };
}

/** Returns a failing pod with data whose key is not the one by which the recorded cluster knows it. */
export function withLostKey(
  record: ClusterRecord | null,
  pods: readonly Pod[],
  keyOf: (id: string) => string | undefined,
): Pod | undefined {
  const members = record?.founded?.members ?? [];
  const hasOtherKey = ({ id }: Pod): boolean => members.some((one) => one.id === id && one.publicKey !== keyOf(id));
  return pods.find((pod) => pod.failure !== null && !pod.wasBlank && hasOtherKey(pod));
}

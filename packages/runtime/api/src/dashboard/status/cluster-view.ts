/** @file All that the pages say about leaders, members, migrations and health follows from `viewOf`. */
import { plural, quoted, word } from '@hypersync/web/format';
import type { Health } from '@hypersync/web/health';
import type { MemberHealth, Results } from '../../rest.ts';
import { activeUpgrade, describeUpgrade } from './upgrade-texts.ts';

/** The node that serves the page is of the same release, so it reports every optional field. */
export type Cluster = Required<Results['getCluster']>;

/** How far a member is with a change of epoch. A member that is down makes no progress. */
export type Progress = 'ready' | 'not ready' | 'catching up' | 'down';

/** A change of epoch that is under way. */
export interface MigrationView {
  readonly phase: Exclude<Cluster['migration'], 'idle'>;
  readonly headline: string;
  /** Empty if the node does not know the next epoch. */
  readonly members: readonly { readonly id: string; readonly progress: Progress }[];
}

export interface ClusterView {
  readonly health: Health;
  /** Null unless the node knows a leader that is up and has a quorum. */
  readonly leader: string | null;
  readonly members: readonly MemberHealth[];
  /** How many more members may fail. It is negative without a quorum, and null if the node cannot tell. */
  readonly tolerance: number | null;
  readonly migration: MigrationView | null;
}

/** @param titleOf Returns the display name of a mechanism. */
export function viewOf(cluster: Cluster, titleOf: (mechanism: string) => string): ClusterView {
  const isSwitching = waitsForEpoch(cluster);
  const facts = {
    leader: leaderOf(cluster),
    members: cluster.health.members,
    tolerance: cluster.fault !== null || (isSwitching && cluster.mayStillFail < 0) ? null : cluster.mayStillFail,
    migration: migrationOf(cluster, isSwitching, titleOf),
  };
  return { ...facts, health: healthOf(cluster, facts, isSwitching, titleOf(cluster.mechanism.id)) };
}

/** The status's own `leader` is the last one known, which may have died or stepped down. */
function leaderOf({ status, mayStillFail, health }: Cluster): string | null {
  const isUp = health.members.some(({ id, state }) => id === status?.leader && state === 'up');
  return isUp && mayStillFail >= 0 ? (status?.leader ?? null) : null;
}

/** Whether the node is unready only because the members are between two epochs. */
function waitsForEpoch({ health, migration, epoch, applied, leader, status, mayStillFail }: Cluster): boolean {
  const { reason, members } = health;
  const isChanging = migration === 'sealing' || (migration === 'draining' && epoch > 1);
  const late = members.filter(({ state }) => state === 'behind').length;
  if (reason?.kind === 'no-quorum') return isChanging && mayStillFail + late >= 0;
  if (reason?.kind !== 'waiting') return false;
  const isStarting = epoch > 1 && applied === 0 && status?.ready === false && !('refusal' in status.detail);
  const hasLostLeader = members.some(({ id, state }) => id === leader && state === 'unreachable');
  return migration === 'sealing' || (isStarting && !hasLostLeader);
}

function migrationOf(cluster: Cluster, isSwitching: boolean, titleOf: (id: string) => string): MigrationView | null {
  const { migration: phase, migrationTarget: target, mechanism, epoch, health } = cluster;
  const isDown = (member: string): boolean =>
    health.members.some(({ id, state }) => id === member && (state === 'unreachable' || state === 'failed'));
  const hasBegun = phase === 'idle' || phase === 'draining';
  const pending = hasBegun ? 'catching up' : 'not ready';
  const members = (target?.members ?? []).map(({ id, ready }) => ({
    id,
    progress: isDown(id) ? 'down' : ready ? 'ready' : pending,
  })) satisfies MigrationView['members'];
  if (hasBegun) {
    // The node also reports the phase `draining` while it waits for a member that is down, or for the first epoch.
    const isUnderWay = isSwitching || (epoch > 1 && members.some(({ progress }) => progress === 'catching up'));
    const headline = `The cluster is starting epoch ${epoch} with ${titleOf(mechanism.id)}.`;
    return isUnderWay ? { phase: 'draining', headline, members } : null;
  }
  const change =
    target === null || target.mechanism === mechanism.id
      ? 'a new epoch'
      : `a migration to ${titleOf(target.mechanism)}`;
  // The members also prepare for a plan, after which no migration follows.
  const headline =
    phase === 'preparing'
      ? `The members are checking ${change}.`
      : `The cluster is ending epoch ${epoch} for ${change}.`;
  return { phase, headline, members };
}

function healthOf(cluster: Cluster, view: Omit<ClusterView, 'health'>, isSwitching: boolean, title: string): Health {
  const { leader, members, migration } = view;
  const { mayStillFail, health } = cluster;
  const absent = members.filter(({ state }) => state !== 'up').map(({ id }) => id);
  if (isSwitching && migration !== null)
    return { state: 'degraded', headline: migration.headline, reason: 'Requests wait until the new epoch is running.' };
  if (health.reason !== null) {
    // A node that is catching up is no outage of a cluster that runs without it.
    const state = health.reason.kind === 'behind' && mayStillFail >= 0 ? 'degraded' : 'down';
    return { state, ...describeOutage(cluster, health.reason, absent) };
  }

  const share = absent.length === 0 ? '' : `${word(members.length - absent.length)} of `;
  const led = leader === null ? '' : `, led by node "${leader}"`;
  const running = `${title} is running on ${share}${plural(members.length, 'member', 'members')}${led}.`;
  const reason = `${running} ${describeTolerance(mayStillFail, absent.length > 0)}`;
  const upgrade = activeUpgrade(cluster);
  if (upgrade !== null) {
    const told = describeUpgrade(upgrade);
    return { state: 'degraded', headline: told.headline, reason: `${told.reason} ${reason}`.trim() };
  }
  if (migration !== null) return { state: 'degraded', headline: migration.headline, reason };
  if (absent.length > 0) {
    const headline = `The cluster is running without ${absent.length === 1 ? 'node' : 'nodes'} ${quoted(absent)}.`;
    return { state: 'degraded', headline, reason };
  }
  if (mayStillFail === 0 && members.length > 1)
    return { state: 'degraded', headline: 'The cluster is running.', reason };
  return { state: 'healthy', headline: 'The cluster is healthy.', reason };
}

function describeTolerance(mayStillFail: number, hasFailures: boolean): string {
  if (mayStillFail === 0) return `The cluster cannot tolerate ${hasFailures ? 'another' : 'a'} failure.`;
  return `The cluster tolerates ${plural(mayStillFail, 'more failure', 'more failures')}.`;
}

/** A node cannot tell whether its peers are down or it is cut off from them, so the words are about the node. */
function describeOutage(
  { node, fault }: Cluster,
  { kind, message }: NonNullable<Cluster['health']['reason']>,
  absent: readonly string[],
): Omit<Health, 'state'> {
  switch (kind) {
    case 'removed':
      return { headline: `Node "${node}" was removed from the cluster.`, reason: message };
    case 'not-running':
      return {
        headline: `The mechanism on node "${node}" is not running.`,
        reason: fault === null ? message : `${fault.code}: ${fault.message}`,
      };
    case 'stalled':
      return { headline: `Node "${node}" is stalled.`, reason: message };
    case 'no-quorum':
      return { headline: message, reason: `It cannot count on these members: ${quoted(absent)}.` };
    case 'behind':
      return { headline: `Node "${node}" is behind the cluster.`, reason: message };
    case 'waiting':
      return { headline: `Node "${node}" is not serving writes.`, reason: message };
  }
}

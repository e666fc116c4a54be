import { codes, isHyperSyncError } from '@hypersync/base';
import type {
  Finding,
  GovernanceReport,
  Health,
  IdentityStatus,
  IntegrityReport,
  MultiSignatureStatus,
  Quarantine,
  SecurityReport,
  SettingInForce,
  StateUsage,
  TransferProgress,
  Unreadiness,
  UpgradeProgress,
} from '@hypersync/host';
import type { Remote } from '../../remote/remote.ts';
import { GOVERNANCE_PATH } from '../governance/queries.ts';
import { askMissingValues } from '../personal-data/missing-values.ts';
import { memberRelease, type MemberRelease, type ReportedUpgrades } from '../upgrade/summary.ts';
import type { MemberLicense } from './licenses.ts';

/** A member that does not count toward the quorum is shown as not `connected`, with the reason in `problem`. */
interface RunningMember extends MemberRelease {
  readonly id: string;
  readonly connected: boolean;
  readonly problem: string | null;
  /** The decisions or updates that it lacked at its last report; null if that is not known. */
  readonly lag: number | null;
}

/** What the running node reports. */
export interface Running {
  readonly node: string;
  readonly generation: number;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string };
  readonly leader: string | null;
  readonly ready: boolean;
  readonly mayStillFail: number;
  readonly migration: string;
  /** Why the node is not ready; null if it is. */
  readonly reason: Unreadiness | null;
  readonly members: readonly RunningMember[];
  readonly fault: string | null;
  /** What to do about a fault of the stored data; otherwise null. */
  readonly remedy: string | null;
  readonly quarantined: readonly Quarantine[];
  /** The members whose licenses need attention. */
  readonly licenses: readonly MemberLicense[];
  readonly featureVersion: number;
  readonly availableFeatureVersion: number;
  /** The mechanism's own format, and the highest that every member is known to support. */
  readonly formats: { readonly current: number; readonly available: number };
  /** The defaults of the node's release that the cluster has not applied yet. */
  readonly pendingDefaults: readonly SettingInForce[];
  /** Why the node's plugin rejects the settings in force or the pending defaults; null if it accepts them. */
  readonly settingsProblem: string | null;
  /** The reachable members on which the plugin keeps crashing. */
  readonly crashingOn: readonly string[];
  readonly state: StateUsage | null;
  /** Null unless the node is fetching the state from its peers. */
  readonly transfer: TransferProgress | null;
  /** The damage that the node has found and not repaired yet. */
  readonly damage: readonly Finding[];
  /** The number of findings that it has repaired since it started. */
  readonly repairs: number;
  /** The number of personal values whose data key is missing; null if the node cannot tell. */
  readonly missingPersonalValues: number | null;
  /** The members against which the node has proof of a protocol violation in this epoch. */
  readonly violators: readonly string[];
  /** The upgrade in progress, or else the last one. */
  readonly upgrade: UpgradeProgress | null;
  /** Null for a node of an earlier release. */
  readonly security: SecurityReport | null;
  readonly identity: IdentityStatus | null;
  /** Null unless multi-signatures are on. */
  readonly multiSignatures: MultiSignatureStatus | null;
}

interface ClusterAnswer
  extends ReportedUpgrades, Partial<Pick<Running, 'formats' | 'pendingDefaults' | 'settingsProblem' | 'crashingOn'>> {
  readonly node: string;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string };
  readonly leader: string | null;
  readonly status: { readonly ready: boolean } | null;
  readonly mayStillFail: number;
  readonly migration: string;
  readonly fault: { readonly code: string; readonly message: string; readonly hint?: string } | null;
  readonly members: readonly {
    readonly id: string;
    readonly peer: Pick<RunningMember, 'connected' | 'problem'> | null;
  }[];
  /** Nodes of release 0.1.0 do not report this and the following fields. */
  readonly health?: Health;
  readonly featureVersion?: number;
  readonly availableFeatureVersion?: number;
  readonly state?: StateUsage | null;
  /** Nodes of release 0.2.0 do not report this either. */
  readonly integrity?: Pick<IntegrityReport, 'damage' | 'repaired'>;
  readonly transfer?: TransferProgress | null;
  readonly security?: SecurityReport | null;
  readonly identity?: IdentityStatus;
  readonly multiSignatures?: MultiSignatureStatus | null;
}

export async function runningOf(remote: Remote): Promise<Running> {
  const [cluster, installation] = await Promise.all([
    remote.request<ClusterAnswer>('GET', '/v1/cluster'),
    // Nodes of release 0.1.0 do not report quarantines.
    remote.request<{ readonly generation: number; readonly quarantined?: readonly Quarantine[] }>('GET', '/v1/node'),
  ]);
  const { node, epoch, leader, mayStillFail, migration, fault, mechanism } = cluster;
  const reason =
    cluster.health === undefined ? inferredReason(cluster) : (cluster.health.reason ?? fullReason(cluster));
  return {
    node,
    generation: installation.generation,
    epoch,
    mechanism: { id: mechanism.id, version: mechanism.version },
    leader,
    ready: reason === null,
    reason,
    mayStillFail,
    migration,
    members: cluster.members.map(({ id, peer }) => ({
      id,
      connected: peer?.connected ?? true,
      problem: peer?.problem ?? null,
      lag: cluster.health?.members.find((member) => member.id === id)?.lag ?? null,
      ...memberRelease(cluster, id),
    })),
    fault: fault === null ? null : `${fault.code}: ${fault.message}`,
    remedy: fault?.hint ?? null,
    quarantined: installation.quarantined ?? [],
    licenses: cluster.upgrades?.licenses ?? [],
    featureVersion: cluster.featureVersion ?? 1,
    availableFeatureVersion: cluster.availableFeatureVersion ?? 1,
    formats: cluster.formats ?? { current: 1, available: 1 },
    pendingDefaults: cluster.pendingDefaults ?? [],
    settingsProblem: cluster.settingsProblem ?? null,
    crashingOn: cluster.crashingOn ?? [],
    state: cluster.state ?? null,
    transfer: cluster.transfer ?? null,
    damage: cluster.integrity?.damage ?? [],
    repairs: Object.values(cluster.integrity?.repaired ?? {}).reduce((sum, count) => sum + count, 0),
    missingPersonalValues: reason === null ? await askMissingValues(remote) : null,
    violators: await askViolators(remote),
    upgrade: cluster.upgrades?.upgrade ?? null,
    security: cluster.security ?? null,
    identity: cluster.identity ?? null,
    multiSignatures: cluster.multiSignatures ?? null,
  };
}

/** Returns none if the node is of an earlier release, or does not give this report. */
async function askViolators(remote: Remote): Promise<readonly string[]> {
  try {
    const { forks } = await remote.request<GovernanceReport>('GET', GOVERNANCE_PATH);
    return forks.filter(({ status }) => status === 'active').map(({ member }) => member);
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return [];
  }
}

/** A full node stays in service for reads and deletes, so its own judgement and `/readyz` do not report it. */
function fullReason({ node, state }: ClusterAnswer): Unreadiness | null {
  if (state?.isFull !== true) return null;
  return { kind: 'waiting', message: `Node "${node}" refuses writes, because its state has reached its limit.` };
}

/** Derives the reason from the fields that every release reports. */
function inferredReason({ node, status: mechanism, fault }: ClusterAnswer): Unreadiness | null {
  if (fault !== null)
    return { kind: fault.code === codes.nodeNotInCluster ? 'removed' : 'not-running', message: fault.message };
  return mechanism?.ready === true ? null : { kind: 'no-quorum', message: `Node "${node}" cannot reach a quorum.` };
}

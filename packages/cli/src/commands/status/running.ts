import type {
  Cluster,
  Finding,
  Identity,
  LicenseNotice,
  Quarantine,
  Unreadiness,
  UpgradeProgress,
} from '@hypersync/api/rest';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Remote } from '../../remote/remote.ts';
import { askMissingValues } from '../personal-data/missing-values.ts';
import { memberRelease, type MemberRelease } from '../upgrade/summary.ts';

/** A member that does not count toward the quorum is shown as not `connected`, with the reason in `problem`. */
interface RunningMember extends MemberRelease {
  readonly id: string;
  readonly connected: boolean;
  readonly problem: string | null;
  /** The decisions or updates that it lacked at its last report; null if that is not known. */
  readonly lag: number | null;
}

/** The fields of a node's report that `status` passes on. Those that the node omits get a default. */
type ReportedFields = Required<
  Pick<
    Cluster,
    | 'node'
    | 'epoch'
    | 'leader'
    | 'mayStillFail'
    | 'migration'
    | 'featureVersion'
    | 'availableFeatureVersion'
    | 'formats'
    | 'pendingDefaults'
    | 'settingsProblem'
    | 'crashingOn'
    | 'application'
    | 'state'
    | 'transfer'
    | 'security'
    | 'multiSignatures'
  >
>;

/** What the running node reports. */
export interface Running extends ReportedFields {
  readonly generation: number;
  /** Whether the node runs in an application's process. */
  readonly isEmbedded: boolean;
  readonly mechanism: Pick<Cluster['mechanism'], 'id' | 'version'>;
  readonly ready: boolean;
  /** Why the node is not ready; null if it is. */
  readonly reason: Unreadiness | null;
  readonly members: readonly RunningMember[];
  readonly fault: string | null;
  /** What to do about a fault of the stored data, or an expulsion; otherwise null. */
  readonly remedy: string | null;
  readonly quarantined: readonly Quarantine[];
  /** The members whose licenses need attention. */
  readonly licenses: readonly LicenseNotice[];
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
  readonly identity: Identity | null;
}

/** Asks a node for everything that `status` shows about it and its cluster. */
export async function runningOf(remote: Remote): Promise<Running> {
  const [cluster, installation] = await Promise.all([remote.call('getCluster'), remote.call('getInstallation')]);
  const { node, epoch, leader, mayStillFail, migration, fault, mechanism, health, featureVersion } = cluster;
  if (health === undefined || featureVersion === undefined)
    throw new HyperSyncError(
      codes.unsupportedOperation,
      `Node "${node}" runs a release that this command cannot read.`,
      {
        hint: 'See "Older versions" in the manual.',
      },
    );
  const reason = health.reason ?? fullReason(cluster);
  return {
    node,
    generation: installation.generation,
    isEmbedded: cluster.upgrades === null,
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
      lag: health.members.find((member) => member.id === id)?.lag ?? null,
      ...memberRelease(cluster, id),
    })),
    fault: fault === null ? null : `${fault.code}: ${fault.message}`,
    remedy: fault?.hint ?? null,
    quarantined: installation.quarantined ?? [],
    licenses: cluster.upgrades?.licenses ?? [],
    featureVersion,
    availableFeatureVersion: cluster.availableFeatureVersion ?? featureVersion,
    formats: cluster.formats ?? { current: 1, available: 1 },
    pendingDefaults: cluster.pendingDefaults ?? [],
    settingsProblem: cluster.settingsProblem ?? null,
    crashingOn: cluster.crashingOn ?? [],
    application: cluster.application ?? null,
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

/** Returns none if the node does not give this report. */
async function askViolators(remote: Remote): Promise<readonly string[]> {
  try {
    const { forks } = await remote.call('getGovernance');
    return forks.filter(({ status }) => status === 'active').map(({ member }) => member);
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return [];
  }
}

/** A full node stays in service for reads and deletes, so its own judgement and `/readyz` do not report it. */
function fullReason({ node, state }: Cluster): Unreadiness | null {
  if (state?.isFull !== true) return null;
  return { kind: 'waiting', message: `Node "${node}" refuses writes, because its state has reached its limit.` };
}

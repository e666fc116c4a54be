import { codes, isHyperSyncError, type HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { formatsOf, type Descriptor, type NodeId, type Status } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import { featureVersionOf } from '../epoch/old-rules.ts';
import { formatOf } from '../epoch/format.ts';
import {
  buildOf,
  pendingDefaults,
  settingsInForce,
  settingsProblemOf,
  type SettingInForce,
} from '../epoch/settings.ts';
import type { Health, MemberHealth, MigrationReadiness } from '../health/health.ts';
import type { IntegrityReport } from '../integrity/integrity.ts';
import type { StateUsage } from '../epoch-kinds/epoch-kind.ts';
import type { MigrationPhase } from '../migration/coordinator.ts';
import { isPluginFault } from '../plugins/faults.ts';
import type { IdentityStatus } from './identity-status.ts';
import type { TransferProgress } from '../transfer/progress.ts';
import type { Node } from './node.ts';

const onStatusFailed = bestEffortErrorHandler('Reading the status of the mechanism');

/** One member, as the reporting node sees it. */
export interface MemberReport {
  readonly id: NodeId;
  readonly weight: number;
  /**
   * The connection to this member; null for the reporting node. A member that is reachable but not participating is
   * shown as not `connected`, with the reason in `problem`.
   */
  readonly peer: PeerState | null;
}

/** A node's view of itself and its cluster, as shown by the command line, the REST API and the dashboard. */
export interface NodeReport {
  readonly node: NodeId;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string; readonly guarantee: Descriptor['guarantee'] };
  readonly leader: NodeId | null;
  /** The mechanism's status; null while it is not running. */
  readonly status: Status | null;
  /** Why the mechanism is not running, or null if it is. For damaged data or an expulsion, `hint` has the steps. */
  readonly fault: { readonly code: string; readonly message: string; readonly hint?: string } | null;
  /** Under total order, the number of this epoch's decisions applied to the state machine. */
  readonly applied: number;
  readonly members: readonly MemberReport[];
  /**
   * Remaining fault tolerance: how many more members can fail before the quorum is lost. Negative if it is already
   * lost.
   */
  readonly mayStillFail: number;
  readonly migration: MigrationPhase;
  /** The judgement from which `mayStillFail` and the state of the peers are derived. */
  readonly health?: Health;
  /** The target of the migration in progress; null if there is none. */
  readonly migrationTarget?: MigrationReadiness | null;
  /** The cluster feature version. */
  readonly featureVersion?: number;
  /** The highest feature version that every member is known to support. */
  readonly availableFeatureVersion?: number;
  /** The mechanism's own format, and the highest that every member is known to support. */
  readonly formats?: { readonly current: number; readonly available: number };
  /** The defaults of this node's release that the cluster has not applied yet. */
  readonly pendingDefaults?: readonly SettingInForce[];
  /** Why this node's plugin rejects the settings in force or the pending defaults; null if it accepts them. */
  readonly settingsProblem?: string | null;
  /** The reachable members on which the plugin keeps crashing. */
  readonly crashingOn?: readonly NodeId[];
  /** The size of the state and its quota; null if they are not known. */
  readonly state?: StateUsage | null;
  /** Null unless this node is fetching the state from its peers. */
  readonly transfer?: TransferProgress | null;
  /** What this node has found and repaired in its data. */
  readonly integrity?: IntegrityReport;
  readonly identity?: IdentityStatus;
}

/** How long a question about health waits for a scheduled epoch to begin on all members. */
const EPOCH_CHANGE_WAIT_MS = 2000;

/**
 * Waits briefly while members are on their way into the first epoch or a scheduled one. Such a change needs no
 * operator, so it should not be reported as a loss of the quorum.
 */
export async function awaitScheduledEpoch(node: Node): Promise<void> {
  const isSettled = (): boolean => {
    if (node.isFounding) return false;
    if (!node.isMember || node.epoch.governance === undefined) return true;
    const { reason, members } = node.health;
    if (!node.migration.isRenewing) return reason?.kind !== 'behind';
    return reason?.kind !== 'waiting' && !members.some(({ state }) => state === 'behind');
  };
  if (!isSettled()) await node.until(isSettled, EPOCH_CHANGE_WAIT_MS);
}

/** Builds a node's status report. It also works for a node whose mechanism has failed. */
export async function reportOf(node: Node): Promise<Required<NodeReport>> {
  await awaitScheduledEpoch(node);
  const crashingOn = node.ended === null ? await node.crashes.members() : [];
  // If the mechanism fails during this call, the report shows that as `fault`.
  const status = (node.ended ?? node.fault) === null ? ((await node.status().catch(onStatusFailed)) ?? null) : null;
  const settingsProblem = status === null ? null : await askSettingsProblem(node);
  const state = (node.ended ?? node.fault) === null ? await node.stateUsage() : null;
  const { descriptor, epoch, member, leader, health } = node;
  const fault = node.fault?.code === codes.invariantBroken ? node.fault : (node.ended ?? node.fault);
  const peers = new Map(node.peers.map((peer) => [peer.id, peer]));
  const members = epoch.members.map(({ id, weight }, i) => {
    const peer = peers.get(id);
    return { id, weight, peer: peer === undefined ? null : withCondition(peer, health.members[i]!) };
  });
  return {
    node: node.id,
    epoch: epoch.number,
    mechanism: { id: descriptor.id, version: descriptor.version, guarantee: descriptor.guarantee },
    leader,
    status,
    fault: fault === null ? null : describeFault(fault),
    applied: member.state.applied,
    members,
    mayStillFail: health.mayStillFail,
    migration: node.migration.phase,
    health,
    migrationTarget: node.migrationTarget,
    featureVersion: featureVersionOf(epoch),
    availableFeatureVersion: Math.max(featureVersionOf(epoch), supportedByAll(node, health)),
    formats: { current: formatOf(epoch), available: availableFormat(node, health) },
    pendingDefaults: pendingDefaults(buildOf(member.deps.plugin), epoch),
    settingsProblem,
    crashingOn,
    state:
      state !== null && member.kind.isFull(state, node.record.wasLastWriteTooMuch) ? { ...state, isFull: true } : state,
    transfer: node.stateTransfer,
    integrity: node.integrity.report,
    identity: node.identity,
  };
}

/** Returns the highest feature version that every member is known to support. */
function supportedByAll(node: Node, { members }: Health): number {
  const supportedBy = ({ id, state }: MemberHealth): number => {
    const support = state === 'up' ? node.supportOf(id) : null;
    return support === null ? 1 : Math.min(support.runtime, support.plugin);
  };
  return Math.min(...members.map(supportedBy));
}

async function askSettingsProblem({ member, epoch }: Node): Promise<string | null> {
  const subject = `The plugin of ${epoch.mechanism} on this node`;
  try {
    const problem = await settingsProblemOf(member.deps.plugin, member.realm, epoch);
    return problem && `${subject} ${problem}.`;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    // Any other error means that the mechanism has just stopped, which the report shows as its fault or next epoch.
    return isPluginFault(thrown) ? `${subject} fails when it checks its settings: ${thrown.message}` : null;
  }
}

/**
 * Returns the highest format that every member is known to support. A version of a package never changes its bytes, so
 * members that run this node's version support its formats.
 */
function availableFormat({ descriptor, epoch }: Node, { members }: Health): number {
  const areAlike = members.every(({ state, versions }) => state === 'up' && versions?.plugin === descriptor.version);
  return areAlike ? formatsOf(descriptor).max : formatOf(epoch);
}

/** Describes the settings and the format with which a node's cluster runs its mechanism. */
export function setupOf({ member, epoch, descriptor }: Node): {
  readonly settings: readonly SettingInForce[];
  readonly format: number;
  readonly newestFormat: number;
} {
  const settings = settingsInForce(buildOf(member.deps.plugin), epoch);
  return { settings, format: formatOf(epoch), newestFormat: formatsOf(descriptor).max };
}

/** The hint is included where it has steps that only the node knows: after damage, and after an expulsion. */
function describeFault({ code, message, hint, details }: HyperSyncError): NodeReport['fault'] {
  return code === codes.storageCorrupt || 'offence' in details ? { code, message, hint } : { code, message };
}

function withCondition(peer: PeerState, { state, problem }: MemberHealth): PeerState {
  return state === 'up' ? peer : { ...peer, connected: false, problem };
}

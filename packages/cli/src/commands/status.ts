import { setTimeout as delay } from 'node:timers/promises';
import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import {
  describeQuarantine,
  type Finding,
  type Health,
  type IdentityStatus,
  type IntegrityReport,
  type MultiSignatureStatus,
  type Quarantine,
  type SecurityReport,
  type StateUsage,
  type TransferProgress,
  type Unreadiness,
  type UpgradeProgress,
} from '@hypersync/host';
import { findingLines } from './access/settings-text.ts';
import { integerFlag, type Context } from '../context.ts';
import { ownNode, remoteOf, type NodeFlags } from '../remote/endpoints.ts';
import { withInstallation } from '../installation.ts';
import type { Remote } from '../remote/remote.ts';
import { moreFailures, plain, quotedList, table, type Style } from '../report.ts';
import { multiSignatureLines } from './multisig/status-text.ts';
import { damageLines, transferLines, usageText } from '../state-text.ts';
import { askMissingValues, missingValuesText } from './personal-data/missing-values.ts';
import { isInProgress, releasesText } from './upgrade/format.ts';
import { memberRelease, upgradeLines, type MemberRelease, type ReportedUpgrades } from './upgrade/summary.ts';

export interface StatusFlags extends NodeFlags {
  readonly wait?: string;
}

/** What this host's configuration specifies. */
interface Desired {
  readonly node: string;
  readonly mechanism: string | null;
}

/** What is installed on this host. */
interface Installed {
  readonly generation: number;
  readonly tier: string;
  readonly runtime: string;
  readonly mechanisms: Readonly<Record<string, string>>;
}

/** A member that does not count toward the quorum is shown as not `connected`, with the reason in `problem`. */
interface RunningMember extends MemberRelease {
  readonly id: string;
  readonly connected: boolean;
  readonly problem: string | null;
  /** The decisions or updates that it lacked at its last report; null if that is not known. */
  readonly lag: number | null;
}

/** What the running node reports. */
interface Running {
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
  readonly featureVersion: number;
  readonly availableFeatureVersion: number;
  readonly state: StateUsage | null;
  /** Null unless the node is fetching the state from its peers. */
  readonly transfer: TransferProgress | null;
  /** The damage that the node has found and not repaired yet. */
  readonly damage: readonly Finding[];
  /** The number of findings that it has repaired since it started. */
  readonly repairs: number;
  /** The number of personal values whose data key is missing; null if the node cannot tell. */
  readonly missingPersonalValues: number | null;
  /** The upgrade in progress, or else the last one. */
  readonly upgrade: UpgradeProgress | null;
  /** Null for a node of an earlier release. */
  readonly security: SecurityReport | null;
  readonly identity: IdentityStatus | null;
  /** Null unless multi-signatures are on. */
  readonly multiSignatures: MultiSignatureStatus | null;
}

/** Shows the desired, installed and running state side by side. Exits with an error if the node is not ready. */
export async function status(context: Context, flags: StatusFlags): Promise<number> {
  const remote = remoteOf(context, flags);
  const seconds = flags.wait === undefined ? 0 : integerFlag(flags.wait, '--wait');
  const { running, problem } = await poll(remote, seconds * 1000, context.environment.interrupted);
  const isHere = flags.api === undefined;
  const desired = isHere ? desiredOf(context, flags) : null;
  const installed = isHere ? await installedOf(context) : null;
  const body = { schemaVersion: 1, kind: 'status', desired, installed, running, problem: problem?.message ?? null };
  context.report.result(
    { ...body, schemaVersion: 1, kind: 'status' },
    statusText({ desired, installed, running }, problem, context.report.style),
  );
  if (problem === null) return 0;
  context.report.note(`${problem.code}: ${problem.message}\nWhat to do: ${problem.hint}`);
  return problem.exitCode;
}

/** Minimum timeout for the last request of `--wait`. */
const LAST_POLL_MS = 1000;

/** Polls the node until it is ready or `waitMs` has elapsed. */
async function poll(
  remote: Remote,
  waitMs: number,
  interrupted: AbortSignal,
): Promise<{ readonly running: Running | null; readonly problem: HyperSyncError | null }> {
  const deadline = performance.now() + waitMs;
  for (;;) {
    let running: Running | null = null;
    let problem: HyperSyncError | null = null;
    try {
      const left = Math.max(LAST_POLL_MS, deadline - performance.now());
      running = await runningOf(waitMs === 0 ? remote : remote.withTimeout(left));
      problem = problemOf(running);
    } catch (thrown) {
      if (interrupted.aborted) throw thrown;
      problem = withJoinHint(errorFrom(thrown));
    }
    if (problem === null || performance.now() >= deadline) return { running, problem };
    await delay(Math.min(500, Math.max(1, deadline - performance.now())), undefined, { signal: interrupted });
  }
}

function problemOf(running: Running): HyperSyncError | null {
  const { node, reason, fault } = running;
  if (reason === null) return null;
  if (reason.kind === 'removed')
    return new HyperSyncError(codes.nodeNotRunning, reason.message, {
      hint: 'Stop this node and point its clients at a current member. Then run hypersync wipe to destroy its data, unless the node took writes while it was away.',
    });
  if (running.identity?.waiting != null)
    return new HyperSyncError(codes.nodeNotReady, running.identity.waiting, { hint: 'Use another member meanwhile.' });
  if (fault !== null)
    return new HyperSyncError(codes.nodeNotRunning, `The mechanism on node "${node}" is not running: ${fault}`, {
      hint:
        running.remedy ??
        `Run hypersync explain ${fault.split(':', 1)[0]} for the remedy, and check the log of node "${node}" for the cause.`,
    });
  if (running.state?.isFull === true) return new HyperSyncError(codes.stateFull, reason.message);
  return new HyperSyncError(codes.requestTimeout, reason.message, { hint: remedyFor(reason, running) });
}

function remedyFor({ kind }: Unreadiness, running: Running): string {
  if (kind === 'stalled')
    return 'Use another member meanwhile, and check the disk and the network of this one. It recovers without a restart when they do.';
  if (isInProgress(running.upgrade) && running.upgrade?.isStuck === false)
    return 'An upgrade is restarting members, so leave them to it. Follow it with hypersync upgrade watch.';
  const down = downMembers(running);
  if (kind === 'behind')
    return 'Wait for it to catch up. If the lag does not shrink, check its log, its disk and its network, or replace it.';
  if (down.length === 0) return 'All members are reachable. Wait a moment for them to elect a leader or to catch up.';
  return `Start the members that are down (${quotedList(down)}) or repair the network to them. hypersync members shows the problem with each.`;
}

/** Adds the remedy for a node that is waiting to join, the only case in which a running node has no epoch to report. */
function withJoinHint(problem: HyperSyncError): HyperSyncError {
  if (problem.code !== codes.nodeNotRunning || problem.details['isRejoining'] === true) return problem;
  return new HyperSyncError(codes.nodeNotReady, problem.message, {
    hint: 'On the host of a member, run the command that hypersync certs printed: hypersync members add NAME=HOST:PORT --public-key KEY. A node that is already a member rejoins automatically.',
  });
}

const downMembers = ({ members }: Running): readonly string[] =>
  members.filter(({ connected }) => !connected).map(({ id }) => id);

interface ClusterAnswer extends ReportedUpgrades {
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

async function runningOf(remote: Remote): Promise<Running> {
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
    featureVersion: cluster.featureVersion ?? 1,
    availableFeatureVersion: cluster.availableFeatureVersion ?? 1,
    state: cluster.state ?? null,
    transfer: cluster.transfer ?? null,
    damage: cluster.integrity?.damage ?? [],
    repairs: Object.values(cluster.integrity?.repaired ?? {}).reduce((sum, count) => sum + count, 0),
    missingPersonalValues: reason === null ? await askMissingValues(remote) : null,
    upgrade: cluster.upgrades?.upgrade ?? null,
    security: cluster.security ?? null,
    identity: cluster.identity ?? null,
    multiSignatures: cluster.multiSignatures ?? null,
  };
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

function desiredOf(context: Context, flags: NodeFlags): Desired | null {
  const configuration = ownNode(context, flags);
  return configuration === null ? null : { node: configuration.nodeId, mechanism: configuration.protocol.type };
}

/** Returns null if there is no installation or it fails verification. The node may be running regardless. */
async function installedOf(context: Context): Promise<Installed | null> {
  try {
    return await withInstallation(context, undefined, async ({ generation, tier, runtimeVersion, mechanisms }) => ({
      generation,
      tier,
      runtime: runtimeVersion,
      mechanisms: Object.fromEntries(mechanisms.map(({ id, version }) => [id, version])),
    }));
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    context.report.note(`The installation cannot be read: ${thrown.code} ${thrown.message}`);
    return null;
  }
}

interface States {
  readonly desired: Desired | null;
  readonly installed: Installed | null;
  readonly running: Running | null;
}

function statusText({ desired, installed, running }: States, problem: HyperSyncError | null, style: Style): string {
  // What a removed node last knew about the cluster is out of date, so the removal is all that is shown.
  if (running?.reason?.kind === 'removed') return style.red(running.reason.message);
  const id = running?.mechanism.id ?? desired?.mechanism ?? null;
  const version = id === null ? undefined : installed?.mechanisms[id];
  const rows = [
    ['', 'desired', 'installed', 'running'],
    ['mechanism', desired?.mechanism ?? '-', version === undefined ? '-' : `${id} ${version}`, mechanismText(running)],
    [
      'generation',
      '-',
      installed === null ? '-' : `${installed.generation} (${installed.tier})`,
      String(running?.generation ?? '-'),
    ],
  ];
  const text = table(rows.map((row, i) => (i === 0 ? row.map(style.bold) : row.map(plain))));
  return [
    text,
    ...clusterLines(running, problem, style),
    ...identityLines(running?.identity ?? null, style),
    ...advice({ desired, installed, running }, style),
  ].join('\n');
}

function identityLines(identity: IdentityStatus | null, style: Style): readonly string[] {
  if (identity === null) return [];
  const alarms = identity.alarms.map(({ message }) => style.red(`${plain(message)}.`));
  return identity.clusterId === null ? alarms : [`The cluster's ID is ${plain(identity.clusterId)}.`, ...alarms];
}

const mechanismText = (running: Running | null): string =>
  running === null ? '-' : `${running.mechanism.id} ${running.mechanism.version}, epoch ${running.epoch}`;

function clusterLines(running: Running | null, problem: HyperSyncError | null, style: Style): readonly string[] {
  if (running === null) return ['', style.red(problem?.message ?? 'The node is not responding.')];
  const { node, leader, members, mayStillFail, ready, reason } = running;
  if (reason?.kind === 'not-running')
    return [
      '',
      style.red(reason.message),
      ...damageLines(running.damage, running.repairs, style),
      ...releaseLines(running, style),
      ...quarantineLines(running, style),
    ];
  const health = ready ? style.green('is ready') : style.red('is not ready');
  return [
    '',
    `Node "${node}" ${health}. The cluster has ${members.length === 1 ? '1 member' : `${members.length} members`} and ${leader === null ? 'no leader' : `is led by node "${leader}"`}.`,
    ...(reason?.kind === 'behind' || reason?.kind === 'stalled' ? [style.yellow(reason.message)] : []),
    ...members
      .filter(({ connected }) => !connected)
      .map(({ id, problem: why }) =>
        style.yellow(`Node "${id}" is down: ${plain(why ?? 'it is unreachable').replace(/\.$/, '')}.`),
      ),
    ...members
      .filter(({ lag, connected }) => lag !== null && lag > 0 && (!connected || leader === null))
      .map(({ id, lag }) => `Node "${id}" is ${lag === 1 ? '1 update' : `${lag} updates`} behind.`),
    mayStillFail < 0
      ? style.red('The cluster has lost its quorum and makes no decisions.')
      : `The cluster tolerates ${moreFailures(mayStillFail)}.`,
    ...transferLines(running.transfer),
    ...stateLines(running, style),
    ...damageLines(running.damage, running.repairs, style),
    ...(running.security === null ? [] : findingLines(running.security).map(style.yellow)),
    ...(running.missingPersonalValues ? [style.red(missingValuesText(running.missingPersonalValues))] : []),
    ...multiSignatureLines(running.multiSignatures).map(style.yellow),
    ...migrationLines(running),
    ...releaseLines(running, style),
    ...quarantineLines(running, style),
  ];
}

/** The share of the quota from which the size is highlighted. The alert rules use the same. */
const NEARLY_FULL = 0.8;

function stateLines({ state, featureVersion, availableFeatureVersion }: Running, style: Style): readonly string[] {
  const current = `The cluster is at feature version ${featureVersion}.`;
  const version =
    availableFeatureVersion > featureVersion
      ? `${current} Every member supports version ${availableFeatureVersion}; see hypersync feature-version.`
      : current;
  if (state === null) return [version];
  const isNearlyFull = state.bytes > NEARLY_FULL * state.quotaBytes;
  return [
    isNearlyFull ? style.yellow(`${usageText(state)} Delete keys, or see hypersync quota.`) : usageText(state),
    version,
  ];
}

function releaseLines({ members, upgrade }: Running, style: Style): readonly string[] {
  const releases = members.map(({ id, release, connected }) => ({ id, release, isReachable: connected }));
  const isKnown = members.some(({ release }) => release !== null);
  return [...(isKnown ? [releasesText(releases)] : []), ...upgradeLines(upgrade, style)];
}

const hasUpdaters = ({ members }: Running): boolean => members.some(({ hasUpdater }) => hasUpdater === true);

function quarantineLines(running: Running, style: Style): readonly string[] {
  const command = hasUpdaters(running) ? 'hypersync upgrade' : 'hyper-install upgrade';
  return running.quarantined.map((one) =>
    style.red(
      `${describeQuarantine(one)} The node will not start with it again. Run ${command}, or migrate to another mechanism.`,
    ),
  );
}

/** `draining` also occurs just after a cluster forms or a node starts. */
function migrationLines({ migration, epoch }: Running): readonly string[] {
  if (migration === 'idle') return [];
  if (migration !== 'draining') return [`A migration is in the ${migration} phase.`];
  return [`Not every member has confirmed epoch ${epoch} yet.`];
}

/** Describes any drift between the desired, installed and running state, and how to fix it. */
function advice({ desired, installed, running }: States, style: Style): readonly string[] {
  const lines: string[] = [];
  if (installed !== null && running !== null && installed.generation !== running.generation)
    lines.push(`The node runs generation ${running.generation}. ${restartAdvice(installed, running)}`);
  if (desired?.mechanism != null && running !== null && desired.mechanism !== running.mechanism.id)
    lines.push(mechanismAdvice(desired.mechanism, running));
  return lines.length === 0 ? [] : ['', ...lines.map(style.yellow)];
}

function restartAdvice({ generation, mechanisms }: Installed, running: Running): string {
  const { id } = running.mechanism;
  if (!Object.hasOwn(mechanisms, id))
    return `Do not restart it: generation ${generation} has no ${id}, so it could not start again. First run hyper-install rollback --to ${running.generation}, or install a release with ${id}.`;
  if (isInProgress(running.upgrade)) return `Leave generation ${generation} to the upgrade in progress.`;
  if (!hasUpdaters(running)) return `Restart it to run generation ${generation}.`;
  return `Generation ${generation} is installed. Run hypersync upgrade, which restarts members one at a time and rolls back a failure.`;
}

/** After the first epoch, an operator has chosen what the cluster runs, so it is the file that is out of date. */
function mechanismAdvice(configured: string, { epoch, mechanism }: Running): string {
  const difference = `The configuration names ${configured}, but that setting applies only when a cluster first forms.`;
  return epoch > 1
    ? `${difference} The cluster now runs ${mechanism.id}, so you can change the file to match.`
    : `${difference} Run hypersync migrate start --to ${configured}, or correct the file.`;
}

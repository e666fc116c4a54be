import type { Identity } from '@hypersync/api/rest';
import type { HyperSyncError } from '@hypersync/base';
import { codes } from '@hypersync/base';
import { adaptCommands, LOST_ISSUER, site, steps } from '@hypersync/base/steps';
import { describeQuarantine } from '@hypersync/host';
import { mentionsCode } from '../../remote/problem-text.ts';
import { findingLines } from '../access/settings-text.ts';
import { moreFailures, plain, quotedList, table, type Style } from '../../report.ts';
import { multiSignatureLines } from '../multisig/status-text.ts';
import { damageLines, NO_QUORUM_TEXT, transferLines, usageText } from '../../state-text.ts';
import { missingValuesText } from '../personal-data/missing-values.ts';
import { settingsLines } from '../settings-in-force.ts';
import { isInProgress, releasesText } from '../upgrade/format.ts';
import { upgradeLines } from '../upgrade/summary.ts';
import { licenseLines } from '../license/notices.ts';
import type { Running } from './running.ts';
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';

/** What this host's configuration specifies. */
export interface Desired {
  readonly node: string;
  readonly mechanism: string | null;
}

/** What is installed on this host. */
export interface Installed {
  readonly generation: number;
  readonly tier: string;
  readonly runtime: string;
  readonly mechanisms: Readonly<Record<string, string>>;
}

interface States {
  readonly desired: Desired | null;
  readonly installed: Installed | null;
  readonly running: Running | null;
}

/** Formats the desired, installed and running state for `hypersync status`. */
export function statusText(
  { desired, installed, running }: States,
  problem: HyperSyncError | null,
  style: Style,
): string {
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
    ...licenseLines(running?.licenses ?? [], style),
    ...advice({ desired, installed, running }, style),
  ]
    .map(adaptCommands)
    .join('\n');
}

function identityLines(identity: Identity | null, style: Style): readonly string[] {
  if (identity === null) return [];
  const alarms = identity.alarms.map(({ message }) => style.red(`${plain(message)}.`));
  return identity.clusterId === null ? alarms : [`The cluster's ID is ${plain(identity.clusterId)}.`, ...alarms];
}

const mechanismText = (running: Running | null): string =>
  running === null ? '-' : `${running.mechanism.id} ${running.mechanism.version}, epoch ${running.epoch}`;

function clusterLines(running: Running | null, problem: HyperSyncError | null, style: Style): readonly string[] {
  if (running === null) return ['', style.red(problem?.message ?? 'The node is not responding.')];
  const { node, members, mayStillFail, ready, reason } = running;
  // Without a quorum, a mechanism can keep the name of a leader that is gone or has been replaced.
  const leader = mayStillFail < 0 && reason?.kind === 'no-quorum' ? null : running.leader;
  if (reason?.kind === 'not-running')
    return [
      '',
      style.red(reason.message),
      ...crashLines(running, style),
      ...damageLines(running.damage, running.repairs, style),
      ...releaseLines(running, style),
      ...quarantineLines(running, style),
    ];
  const health = ready ? style.green('is ready') : style.red('is not ready');
  return [
    '',
    `Node "${node}" ${health}. The cluster has ${members.length === 1 ? '1 member' : `${members.length} members`} and ${leader === null ? 'no leader' : `is led by node "${leader}"`}.`,
    ...(reason?.kind === 'behind' || reason?.kind === 'stalled' ? [style.yellow(reason.message)] : []),
    ...crashLines(running, style),
    ...running.violators.map((id) => style.red(violationText(id))),
    ...members
      .filter(({ connected }) => !connected)
      .map(({ id, problem: why }) =>
        style.yellow(`Node "${id}" is down: ${plain(why ?? 'it is unreachable').replace(/\.$/, '')}.`),
      ),
    ...members
      .filter(({ lag, connected }) => lag !== null && lag > 0 && (!connected || leader === null))
      .map(({ id, lag }) => `Node "${id}" is ${lag === 1 ? '1 update' : `${lag} updates`} behind.`),
    ...toleranceLines(running, style),
    ...lostHostLines(running),
    ...transferLines(running.transfer),
    ...applicationLines(running),
    ...stateLines(running, style),
    ...formatLines(running),
    ...settingsLines(running.mechanism.id, running.pendingDefaults, running.settingsProblem).map(style.yellow),
    ...damageLines(running.damage, running.repairs, style),
    ...(running.security === null ? [] : findingLines(running.security).map(style.yellow)),
    ...(running.missingPersonalValues ? [style.red(missingValuesText(running.missingPersonalValues))] : []),
    ...multiSignatureLines(running.multiSignatures).map(style.yellow),
    ...migrationLines(running),
    ...releaseLines(running, style),
    ...quarantineLines(running, style),
  ];
}

/** In a dispute, members that count toward the quorum may serve nothing, so no tolerance is claimed. */
function toleranceLines({ mayStillFail, damage }: Running, style: Style): readonly string[] {
  if (mayStillFail < 0) return [style.red(NO_QUORUM_TEXT)];
  return damage.some(({ kind }) => kind === 'dispute') ? [] : [`The cluster tolerates ${moreFailures(mayStillFail)}.`];
}

/** A node cannot tell that a member is down if it has no quorum itself, or if a clone holds a connection. */
function lostHostLines({ ready, members, upgrade, identity }: Running): readonly string[] {
  const down = members.find(({ connected, problem }) => !connected && !mentionsCode(problem, codes.duplicateProcess));
  const { kind } = site();
  const isSure = ready && !isInProgress(upgrade) && !identity?.alarms.length;
  if (down === undefined || !isSure || (kind !== 'enrolled' && kind !== 'service')) return [];
  const step = `Only if the host of "${down.id}" is lost, ${steps().replaceMember(down.id)}.`;
  return [plain(kind === 'enrolled' ? `${step} ${LOST_ISSUER}` : step)];
}

function crashLines({ node, crashingOn, members, mechanism, mayStillFail }: Running, style: Style): readonly string[] {
  if (crashingOn.length === 0) return [];
  const where = crashingOn.length === members.length ? 'every member' : quotedList(crashingOn);
  const finding = style.red(plain(`The plugin of ${mechanism.id} keeps crashing on ${where}.`));
  const isTrapped = 2 * crashingOn.length > members.length || mayStillFail < 0;
  return [finding, ...(isTrapped ? [SAVE_FIRST, FIX_PLUGIN, leavePlugin(node)] : [FIX_PLUGIN]), CRASH_MANUAL];
}

const SAVE_FIRST =
  'Before you stop a node, stop the clients, and run hypersync snapshot save FILE --local on each member.';
const FIX_PLUGIN =
  'To replace the plugin, run hyper-install upgrade for a fixed version, or hyper-install rollback, on each host, and restart its node.';
const leavePlugin = (node: string): string =>
  `To leave it, stop the other members. Then ${steps().recover(plain(node), '--to MECHANISM')}.`;
const CRASH_MANUAL = 'See "A plugin that crashes" in the manual.';

function applicationLines({ application }: Running): readonly string[] {
  if (application === null) return [];
  const name = application.name === null ? 'its application' : `the application "${plain(application.name)}"`;
  return [`It runs version ${application.version} of the rules of ${name}.`];
}

function formatLines({ mechanism, formats: { current, available } }: Running): readonly string[] {
  const inUse = plain(`It uses format ${current} of ${mechanism.id}.`);
  if (available > current)
    return [`${inUse} Every member supports format ${available}; see hypersync feature-version.`];
  return current > 1 ? [inUse] : [];
}

const violationText = (id: string): string =>
  `Node "${plain(id)}" has provably violated the protocol, so writes that are sent to it may stall. Use another member, and ${site().kind === 'enrolled' ? `replace it with a host of another name: ${steps().addMember}. Then run sudo hypersync members remove ${plain(id)}` : 'run hypersync members replace to replace it with a node that has a new name and key'}.`;

/** The share of the quota from which the size is highlighted. The alert rules use the same. */
const NEARLY_FULL = 0.8;

function stateLines({ state, featureVersion, availableFeatureVersion }: Running, style: Style): readonly string[] {
  const current = `The cluster is at feature version ${featureVersion}.`;
  const version =
    availableFeatureVersion > featureVersion && featureVersion >= OLDEST_SERVED_VERSION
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
  const releases = members.map((member) => ({ ...member, isReachable: member.connected }));
  const isKnown = members.some(({ release }) => release !== null);
  return [...(isKnown ? [releasesText(releases)] : []), ...upgradeLines(upgrade, style)];
}

const RUNTIME_PACKAGE = '@hypersync/runtime';

const hasUpdaters = ({ members }: Running): boolean => members.some(({ hasUpdater }) => hasUpdater === true);

function quarantineLines(running: Running, style: Style): readonly string[] {
  const command = hasUpdaters(running) ? 'hypersync upgrade' : 'hyper-install upgrade';
  return running.quarantined.map((one) =>
    style.red(
      `${describeQuarantine(one)} The node will not start with it again. Run ${command}${one.name === RUNTIME_PACKAGE ? '' : ', or migrate to another mechanism'}.`,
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

function restartAdvice({ generation, tier, mechanisms }: Installed, running: Running): string {
  const { id } = running.mechanism;
  if (!Object.hasOwn(mechanisms, id))
    return `Do not restart it: generation ${generation} has no ${id}, so it could not start again. First run hyper-install rollback --to ${running.generation}, install a release with ${id}, or migrate to an installed mechanism.`;
  if (isInProgress(running.upgrade)) return `Leave generation ${generation} to the upgrade in progress.`;
  if (!hasUpdaters(running)) return `Restart it to run generation ${generation}.`;
  const own = running.members.find((member) => member.id === running.node)?.tier ?? tier;
  const flag = own === tier ? '' : ` --tier ${tier}`;
  return `Generation ${generation} is installed. Run hypersync upgrade${flag}, which restarts members one at a time and rolls back a failure.`;
}

/** After the first epoch, an operator has chosen what the cluster runs, so it is the file that is out of date. */
function mechanismAdvice(configured: string, { epoch, mechanism }: Running): string {
  const difference = `The configuration names ${configured}, but that setting applies only when a cluster first forms.`;
  return epoch > 1
    ? `${difference} The cluster now runs ${mechanism.id}, so you can change the file to match.`
    : `${difference} Run hypersync migrate start --to ${configured}, or correct the file.`;
}

/** @file `hypersync upgrade auto`, which shows and changes the policy of unattended upgrades. */
import { setTimeout as delay } from 'node:timers/promises';
import type { UnattendedUpgrades, UpgradePolicy } from '@hypersync/api/rest';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { UPGRADE_POLICY_RULES as RULES } from '@hypersync/host';
import { secondsFlag, usageError, type Context } from '../../context.ts';
import type { AuthorizerFlags } from '../../remote/authorizers.ts';
import { remoteOf, remotesOf } from '../../remote/endpoints.ts';
import { changeEpoch, reportDryRun } from '../../remote/epoch-change.ts';
import { mentionsCode } from '../../remote/problem-text.ts';
import type { Remote } from '../../remote/remote.ts';
import { plain } from '../../report.ts';
import { formatWindow, parseWindow } from './window-text.ts';

/** How long the hosts may take to tell what they would install. */
const PLAN_MS = 60_000;
/** How long to wait for the election that follows a change of the policy. */
const SETTLE_MS = 5000;
const POLL_MS = 100;

export interface AutoFlags extends AuthorizerFlags {
  readonly channel?: string;
  readonly window?: string;
  readonly onRecall?: UpgradePolicy['onRecall'];
  readonly allowDowntime?: boolean;
  readonly soak?: string;
}

/** Shows the policy. `enable` and `disable` first change it in a new epoch. */
export async function auto(context: Context, flags: AutoFlags, action: 'show' | 'enable' | 'disable'): Promise<number> {
  const { channel, window, onRecall, allowDowntime, soak } = flags;
  const settings = { channel, window, onRecall, allowDowntime, soak };
  if (action !== 'enable' && Object.values(settings).some((value) => value !== undefined))
    throw usageError('Only hypersync upgrade auto enable takes the settings of a policy.');
  const policy = action === 'enable' ? parsePolicy(flags) : null;
  if (action === 'show') return show(context, await firstReport(remotesOf(context, flags)));
  const remote = remoteOf(context, flags);
  const cluster = await remote.call('getCluster');
  if (policy !== null) await checkChannel(context, remote, policy.channel);
  const change = { words: ['upgrade', 'auto', action], flags: settings };
  const migrated = await changeEpoch(context, flags, change, 'changeUnattendedUpgrades', {
    body: { fromEpoch: cluster.epoch, policy },
  });
  if (flags.dryRun === true) return reportDryRun(context, migrated);
  return show(context, await settledReport(context, remote), migrated.effect !== 'unchanged');
}

function show({ report }: Context, found: UnattendedUpgrades, changed = false): number {
  report.result({ schemaVersion: 1, kind: 'upgrade-auto', changed, ...found }, describe(found).join('\n'));
  return 0;
}

/** Returns the report of the first member that can be reached. */
async function firstReport([remote, ...others]: readonly Remote[]): Promise<UnattendedUpgrades> {
  try {
    return await remote!.call('getUnattendedUpgrades');
  } catch (thrown) {
    if (others.length === 0 || !isHyperSyncError(thrown) || thrown.code !== codes.connectionLost) throw thrown;
    return firstReport(others);
  }
}

async function settledReport({ environment }: Context, remote: Remote): Promise<UnattendedUpgrades> {
  const deadline = performance.now() + SETTLE_MS;
  for (;;) {
    const found = await remote.call('getUnattendedUpgrades');
    if (found.policy === null || found.scheduler !== null || performance.now() >= deadline) return found;
    await delay(POLL_MS, undefined, { signal: environment.interrupted });
  }
}

/** Refuses a channel that the vendor does not have. Other problems may be gone by the next window, and are warnings. */
async function checkChannel({ report }: Context, remote: Remote, channel: string): Promise<void> {
  const { problems } = await remote
    .withExtraTime(PLAN_MS)
    .call('planUpgrade', { body: { channel } })
    .catch((thrown: unknown) => {
      if (!isHyperSyncError(thrown)) throw thrown;
      return { problems: [thrown.message] };
    });
  if (problems.some((problem) => mentionsCode(problem, codes.channelNotFound)))
    throw new HyperSyncError(codes.channelNotFound, `The vendor has no channel "${channel}".`);
  for (const problem of problems) report.note(plain(`An upgrade could not start now. ${problem}`));
}

function parsePolicy({ channel, window, onRecall = 'window', allowDowntime = false, soak }: AutoFlags): UpgradePolicy {
  if (channel === undefined || window === undefined)
    throw usageError(
      'A policy needs both --channel and --window.',
      "For example, run: hypersync upgrade auto enable --channel stable --window 'sun 02:00 3h'",
    );
  if (!RULES.channel.test(channel))
    throw usageError(`${JSON.stringify(channel.slice(0, 40))} is not the name of a channel, such as stable.`);
  const { min: least, max: most } = RULES.soakSeconds;
  const soaking = soak === undefined ? {} : { soakSeconds: secondsFlag(soak, '--soak', { least, most }) };
  return { channel, window: parseWindow(window), onRecall, allowDowntime, ...soaking };
}

function describe({ policy, window, scheduler, reason }: UnattendedUpgrades): readonly string[] {
  if (policy === null) return ['Unattended upgrades are off.'];
  const lines = [`The cluster follows channel "${policy.channel}" in the window ${formatWindow(policy.window)}.`];
  if (window?.isOpen === true) lines.push(`The window is open until ${window.closesAt}.`);
  if (window?.isOpen === false) lines.push(`The next window is from ${window.opensAt} to ${window.closesAt}.`);
  const onRecall = policy.onRecall === 'now' ? 'overrides' : 'waits for';
  lines.push(`A recall of the running version ${onRecall} the window.`);
  if (policy.allowDowntime) lines.push('A member may restart although the others are no quorum without it.');
  if (policy.soakSeconds !== undefined) lines.push(`A restarted member must stay healthy for ${policy.soakSeconds} s.`);
  if (scheduler === null) lines.push('This node is not ready, and cannot tell which member starts the upgrades.');
  else lines.push(`Node "${scheduler}" starts the upgrades.${reason === null ? '' : ` Its last check: ${reason}`}`);
  return lines;
}

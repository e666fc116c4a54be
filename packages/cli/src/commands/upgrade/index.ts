/** @file The commands that start, watch and abort an upgrade of the cluster. */
import type { UpgradePlan, UpgradeProgress, UpgradeRequest, UpgradeStatus, UpgradeTarget } from '@hypersync/api/rest';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { confirm } from '../../confirm.ts';
import { secondsFlag, usageError, type Context } from '../../context.ts';
import { authorizersOf, askAuthorizers, type AuthorizerFlags } from '../../remote/authorizers.ts';
import { remotesOf, type NodeFlags } from '../../remote/endpoints.ts';
import { discoverMembers } from '../../remote/member-apis.ts';
import type { Remote } from '../../remote/remote.ts';
import { createReporter } from '../../report.ts';
import { shellCommand } from '../../shell-command.ts';
import {
  isInProgress,
  nothingToDoText,
  planText,
  releasesText,
  releaseText,
  statusText,
  upgradeSentences,
} from './format.ts';
import { UpgradeWatcher, type FollowedStatus, type Sighting } from './watcher.ts';

export interface UpgradeFlags extends AuthorizerFlags, UpgradeTarget {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly allowDowntime?: boolean;
  readonly soak?: string;
  readonly stepTimeout?: string;
}

export interface AbortFlags extends AuthorizerFlags {
  readonly keep?: boolean;
}

/** How long the hosts may take to tell what they would install. */
const PLAN_MS = 60_000;

/** Shows the plan of an upgrade, starts it once it is confirmed, and follows it to its end. */
export async function upgrade(context: Context, flags: UpgradeFlags): Promise<number> {
  const { report } = context;
  const target = targetOf(flags);
  const options = startOptionsOf(flags);
  const watcher = new UpgradeWatcher(context, remotesOf(context, flags));
  const before = await watcher.survey();
  const { remote, status } = before;
  if (status.upgrade !== null && isInProgress(status.upgrade))
    throw new HyperSyncError(codes.upgradeInProgress, upgradeSentences(status.upgrade).join(' '));
  report.note('Asking every host what it would install.');
  const plan = await remote.withExtraTime(PLAN_MS).call('planUpgrade', { body: target });
  const obstacle = obstacleOf(plan);
  // After a required step, the release that was asked for is still pending.
  const exitCode = plan.target === undefined || flags.dryRun === true ? 0 : 2;
  if (obstacle === null && !plan.isPending) return finish(context, { status, plan, exitCode }, nothingToDoText(plan));
  if (flags.dryRun === true) return finish(context, { status, plan, error: obstacle }, planText(plan));
  report.note(`${planText(plan)}\n\n`);
  if (obstacle !== null) throw obstacle;
  const { allowDowntime, soak, stepTimeout } = flags;
  const command = { words: ['upgrade'], flags: { ...target, allowDowntime, soak, stepTimeout, yes: true } };
  const authorizers = await authorizersOf(context, flags, command);
  await requireConsent(context, flags, plan);
  watcher.add(await discoverMembers(context, flags, remote));
  const last = await explainInterruption(context, flags, async () => {
    const started = await start(watcher, authorizers, status, { ...target, ...options, expected: plan.release! });
    return watcher.follow(started);
  });
  const error = failureOf(last);
  const lines = [statusText(last)];
  if (error === null && plan.target !== undefined) {
    const { config, api, tokenFile, cert, key, ca, partial } = flags;
    const again = shellCommand(command.words, {
      config,
      api,
      tokenFile,
      cert,
      key,
      ca,
      partial,
      ...command.flags,
      yes: flags.yes,
    });
    lines.push(`This was a required step, so release ${plan.target} is not installed yet. To go on, run: ${again}`);
  }
  return finish(context, { status: last, plan, error, exitCode }, lines.join('\n'));
}

/** Shows the latest upgrade and the release of each member. Exits with 0 whatever the state of that upgrade. */
export async function upgradeStatus(context: Context, flags: NodeFlags): Promise<number> {
  const { status } = await new UpgradeWatcher(context, remotesOf(context, flags)).survey();
  return finish(context, { status }, statusText(status));
}

/** Follows the upgrade in progress to its end. If there is none, reports the outcome of the last one. */
export async function watchUpgrade(context: Context, flags: NodeFlags): Promise<number> {
  return explainInterruption(context, flags, async () => {
    const { watcher, status } = await attach(context, flags);
    const { upgrade: latest, members } = status;
    if (latest === null) return finish(context, { status }, statusText(status));
    const last = isInProgress(latest) ? await watcher.follow(latest) : { upgrade: latest, members };
    return finish(context, { status: last, error: failureOf(last) }, statusText(last));
  });
}

/** Aborts the upgrade in progress, and follows it until the members have settled. */
export async function abortUpgrade(context: Context, flags: AbortFlags): Promise<number> {
  const { watcher } = await attach(context, flags);
  const command = { words: ['upgrade', 'abort'], flags: { keep: flags.keep } };
  const authorizers = await authorizersOf(context, flags, command);
  const last = await explainInterruption(context, flags, async () => {
    const body = { keep: flags.keep === true };
    const abort = (remote: Remote): Promise<UpgradeProgress> => remote.call('abortUpgrade', { body });
    return watcher.follow(await askAuthorizers(authorizers, abort));
  });
  return finish(context, { status: last, error: abortFailureOf(last) }, statusText(last));
}

async function attach(context: Context, flags: NodeFlags): Promise<Sighting & { readonly watcher: UpgradeWatcher }> {
  const remotes = remotesOf(context, flags);
  const watcher = new UpgradeWatcher(context, remotes);
  const sighting = await watcher.attach();
  if (isInProgress(sighting.status.upgrade)) watcher.add(await discoverMembers(context, flags, sighting.remote));
  return { ...sighting, watcher };
}

function targetOf({ release, channel }: UpgradeFlags): UpgradeTarget {
  if (release !== undefined && channel !== undefined)
    throw usageError('--release and --channel cannot be given together.');
  return { ...(release === undefined ? {} : { release }), ...(channel === undefined ? {} : { channel }) };
}

function startOptionsOf({ allowDowntime, soak, stepTimeout }: UpgradeFlags): UpgradeRequest {
  return {
    ...(allowDowntime === true ? { allowDowntime } : {}),
    ...(soak === undefined ? {} : { soakSeconds: secondsFlag(soak, '--soak', { least: 0, most: 3600 }) }),
    ...(stepTimeout === undefined
      ? {}
      : { timeoutSeconds: secondsFlag(stepTimeout, '--step-timeout', { most: 86_400 }) }),
  };
}

function obstacleOf({ problems, release }: UpgradePlan): HyperSyncError | null {
  if (problems.length === 0 && release !== null) return null;
  const why = problems.length === 0 ? 'No host could tell which release it is offered.' : problems.join(' ');
  return new HyperSyncError(codes.upgradeNotPossible, `The upgrade cannot start. ${why}`);
}

/** @throws HS-2800 or HS-1612 unless the operator accepts the plan and any downtime. */
async function requireConsent({ environment }: Context, flags: UpgradeFlags, plan: UpgradePlan): Promise<void> {
  if (plan.needsDowntime && flags.allowDowntime !== true)
    throw new HyperSyncError(
      codes.upgradeNotPossible,
      'The cluster would lose its quorum while a member restarts. Nothing has changed.',
      { hint: 'Add members first, or accept the downtime with --allow-downtime.' },
    );
  if (flags.yes === true) return;
  const isInteractive = environment.isInteractive?.() === true;
  if (await confirm(environment, `Upgrade the cluster to ${releaseText(plan)}?`)) return;
  const why = isInteractive ? 'The upgrade was not confirmed.' : 'There is no terminal to confirm the upgrade.';
  throw new HyperSyncError(codes.confirmationRequired, `${why} Nothing has changed.`, {
    hint: 'Review the plan, then repeat this command with --yes.',
  });
}

/** Starts the upgrade. If the response is lost, finds out whether it has started all the same. */
async function start(
  watcher: UpgradeWatcher,
  authorizers: readonly Remote[],
  before: UpgradeStatus,
  request: UpgradeRequest,
): Promise<UpgradeProgress> {
  try {
    return await askAuthorizers(authorizers, (one) =>
      one.withExtraTime(PLAN_MS).call('startUpgrade', { body: request }),
    );
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code !== codes.connectionLost) throw thrown;
    const { upgrade: latest } = (await watcher.attach()).status;
    if (latest !== null && latest.id !== before.upgrade?.id && latest.release === request.expected) return latest;
    throw new HyperSyncError(codes.connectionLost, `${thrown.message} No member reports the upgrade so far.`, {
      cause: thrown,
      hint: 'It may still start. Check with hypersync upgrade status, and repeat this command if it has not.',
    });
  }
}

/** Runs a task. If it is interrupted, the error says how to get back to the upgrade. */
async function explainInterruption<T>(context: Context, flags: NodeFlags, task: () => Promise<T>): Promise<T> {
  try {
    return await task();
  } catch (thrown) {
    if (!context.environment.interrupted.aborted) throw thrown;
    const { config, api, tokenFile, cert, key, ca } = flags;
    const command = (action: string): string =>
      shellCommand(['upgrade', action], { config, api, tokenFile, cert, key, ca });
    throw new HyperSyncError(
      codes.interrupted,
      'The command was interrupted. An upgrade that has started goes on without it.',
      { cause: thrown, hint: `To follow it, run: ${command('watch')}\n  To abort it, run: ${command('abort')}` },
    );
  }
}

function failureOf({ upgrade: progress, members }: FollowedStatus): HyperSyncError | null {
  if (progress.state === 'done') return null;
  const code = isInProgress(progress) ? codes.upgradeStuck : codes.upgradeFailed;
  return new HyperSyncError(code, [...upgradeSentences(progress), releasesText(members)].join(' '));
}

function abortFailureOf(status: FollowedStatus): HyperSyncError | null {
  if (isInProgress(status.upgrade)) return failureOf(status);
  if (status.upgrade.state !== 'done') return null;
  const message = `The upgrade was done before the abort took effect. ${releasesText(status.members)}`;
  return new HyperSyncError(codes.noUpgrade, message);
}

interface Outcome {
  readonly status: UpgradeStatus;
  readonly plan?: UpgradePlan;
  readonly error?: HyperSyncError | null;
  /** The exit code if there is no error. */
  readonly exitCode?: number;
}

/** Prints the result and returns the exit code. As JSON, a failure is part of the one result. */
function finish({ report, environment }: Context, outcome: Outcome, text: string): number {
  const { status, plan, error = null, exitCode = 0 } = outcome;
  const failure = error === null ? null : { code: error.code, message: error.message, hint: error.hint };
  const facts = { upgrade: status.upgrade, members: status.members, plan: plan ?? null, error: failure };
  report.result({ schemaVersion: 1, kind: 'upgrade', ...facts }, text);
  if (error === null) return exitCode;
  createReporter(environment, 'text').error(error);
  return error.exitCode;
}

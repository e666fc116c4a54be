/** @file The commands that start, watch and abort an upgrade of the cluster. */
import type { UpgradePlan, UpgradeProgress, UpgradeRequest, UpgradeStatus, UpgradeTarget } from '@hypersync/api/rest';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { parseTier } from '@hypersync/manifest';
import { confirm } from '../../confirm.ts';
import { secondsFlag, usageError, type Context } from '../../context.ts';
import { authorizersOf, askAuthorizers, type AuthorizerFlags, type EpochChange } from '../../remote/authorizers.ts';
import { remotesOf, type NodeFlags } from '../../remote/endpoints.ts';
import { discoverMembers } from '../../remote/member-apis.ts';
import type { Remote } from '../../remote/remote.ts';
import { createReporter } from '../../report.ts';
import { shellCommand } from '../../shell-command.ts';
import { giveLicense, readLicenseFile } from '../license/index.ts';
import {
  isInProgress,
  nothingToDoText,
  planText,
  releasesText,
  releaseText,
  statusText,
  upgradeSentences,
} from './format.ts';
import { migrate, planMigration, type MigrationFlags, type PendingMigration } from './migration.ts';
import { UpgradeWatcher, type FollowedStatus, type Sighting } from './watcher.ts';

export interface UpgradeFlags extends MigrationFlags, Pick<UpgradeTarget, 'release' | 'channel' | 'tier' | 'force'> {
  /** The path of a license file. */
  readonly license?: string;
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

/** What the command is going to do. */
interface Course {
  readonly watcher: UpgradeWatcher;
  readonly before: Sighting;
  readonly request: UpgradeRequest;
  readonly plan: UpgradePlan;
  readonly migration: PendingMigration | null;
}

/** Shows the plan of an upgrade, starts it once it is confirmed, and follows it to its end. */
export async function upgrade(context: Context, flags: UpgradeFlags): Promise<number> {
  const { report } = context;
  const target = targetOf(context, flags);
  const request = { ...target, ...startOptionsOf(flags) };
  const watcher = new UpgradeWatcher(context, remotesOf(context, flags));
  const before = await watcher.survey();
  const { remote } = before;
  if (before.status.upgrade !== null && isInProgress(before.status.upgrade))
    throw new HyperSyncError(codes.upgradeInProgress, upgradeSentences(before.status.upgrade).join(' '));
  report.note('Asking every host what it would install.');
  const plan = await remote
    .withExtraTime(PLAN_MS)
    .call('planUpgrade', { body: { ...target, mechanism: flags.mechanism } });
  const migration = await planMigration(remote, flags, plan);
  const course = { watcher, before, request, plan, migration };
  const obstacle = obstacleOf(plan) ?? migration?.obstacle ?? null;
  const isDryRun = flags.dryRun === true;
  if (obstacle === null && !plan.isPending && migration === null && !isDryRun) return carryOut(context, flags, course);

  const hasPlan = plan.isPending || obstacleOf(plan) !== null;
  const text = [hasPlan ? planText(plan) : nothingToDoText(plan, migration !== null), ...(migration?.lines ?? [])].join(
    '\n',
  );
  if (isDryRun) {
    const isPending = plan.isPending || migration !== null;
    const changed = obstacle === null && (isPending || (await takeLicense(context, flags, request)));
    return finish(context, { status: unstarted(before), plan, migration, changed, error: obstacle }, text);
  }
  report.note(`${text}\n\n`);
  if (obstacle !== null) throw obstacle;
  return carryOut(context, flags, course);
}

/** An earlier upgrade is not the result of a command that has started none. */
const unstarted = ({ status }: Sighting): UpgradeStatus => ({ upgrade: null, members: status.members });

/** Takes the steps of a plan that has no obstacle. Each is skipped once it is done, so the command can be repeated. */
async function carryOut(context: Context, flags: UpgradeFlags, course: Course): Promise<number> {
  const { before, request, plan, migration } = course;
  if (plan.isPending || migration !== null) {
    // This refuses a request that would reach too few members, before the operator is asked.
    await authorizersOf(context, flags, commandOf(flags));
    await requireConsent(context, flags, course);
  }
  const first = migration?.isFirst === true ? [await migrate(context, flags, migration)] : [];
  const last = plan.isPending ? await restartMembers(context, flags, course) : null;
  const error = last && failureOf(last);
  // Only an upgrade that was cancelled or rolled back has left everything as it was.
  const isUndone = last === null || last.upgrade.state === 'cancelled' || last.upgrade.state === 'rolled-back';
  const afterwards: string[] = [];
  if (error === null && plan.target === undefined) {
    if (await takeLicense(context, flags, request)) afterwards.push('The cluster has the new license.');
    if (migration?.isFirst === false) afterwards.push(await migrate(context, flags, migration));
  }
  const changed = first.length + afterwards.length > 0 || !isUndone;
  const summary = last === null ? nothingToDoText(plan, changed) : statusText(last);
  const next = error === null && plan.target !== undefined ? [nextStepText(flags, plan.target)] : [];
  // After a required step, the release that was asked for is still pending.
  const exitCode = plan.target === undefined ? 0 : 2;
  const outcome = { status: last ?? unstarted(before), plan, migration, changed, error, exitCode };
  return finish(context, outcome, [...first, summary, ...afterwards, ...next].join('\n'));
}

async function restartMembers(context: Context, flags: UpgradeFlags, course: Course): Promise<FollowedStatus> {
  const { watcher, before, request, plan } = course;
  const authorizers = await authorizersOf(context, flags, commandOf(flags));
  watcher.add(await discoverMembers(context, flags, before.remote));
  return explainInterruption(context, flags, async () =>
    watcher.follow(await start(watcher, authorizers, before.status, { ...request, expected: plan.release! })),
  );
}

/** Makes the license of `--license` the cluster's. Resolves to whether a member had another. */
async function takeLicense(context: Context, flags: UpgradeFlags, { license }: UpgradeRequest): Promise<boolean> {
  if (license === undefined) return false;
  return (await giveLicense(context, flags, flags.license!, { license, dryRun: flags.dryRun === true })).changed;
}

function commandOf(flags: UpgradeFlags): EpochChange {
  const { release, channel, tier, license, force, mechanism, allowWeaker, allowDowntime, soak, stepTimeout } = flags;
  const target = { release, channel, tier, license, force, mechanism, allowWeaker };
  return { words: ['upgrade'], flags: { ...target, allowDowntime, soak, stepTimeout, yes: true } };
}

function nextStepText(flags: UpgradeFlags, target: number): string {
  const { config, api, tokenFile, cert, key, ca, partial, yes } = flags;
  const { words, flags: same } = commandOf(flags);
  const again = shellCommand(words, { config, api, tokenFile, cert, key, ca, partial, ...same, yes });
  return `This was a required step, so release ${target} is not installed yet. To go on, run: ${again}`;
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
  return finish(
    context,
    { status: last, changed: last.upgrade.state !== 'done', error: abortFailureOf(last) },
    statusText(last),
  );
}

async function attach(context: Context, flags: NodeFlags): Promise<Sighting & { readonly watcher: UpgradeWatcher }> {
  const remotes = remotesOf(context, flags);
  const watcher = new UpgradeWatcher(context, remotes);
  const sighting = await watcher.attach();
  if (isInProgress(sighting.status.upgrade)) watcher.add(await discoverMembers(context, flags, sighting.remote));
  return { ...sighting, watcher };
}

function targetOf(context: Context, flags: UpgradeFlags): UpgradeTarget {
  const { release, channel, tier, license, force, mechanism, allowWeaker } = flags;
  if (release !== undefined && channel !== undefined)
    throw usageError('--release and --channel cannot be given together.');
  if (tier === undefined && license !== undefined)
    throw usageError(
      '--license needs --tier.',
      `To keep the tier, run ${shellCommand(['license', 'set', license], {})}.`,
    );
  if (tier === undefined && mechanism !== undefined)
    throw usageError(
      '--mechanism needs --tier.',
      `To keep the tier, run ${shellCommand(['migrate', 'start'], { to: mechanism })}.`,
    );
  if (license === undefined && force === true) throw usageError('--force needs --license.');
  if (mechanism === undefined && allowWeaker === true) throw usageError('--allow-weaker needs --mechanism.');
  return {
    ...(release !== undefined && { release }),
    ...(channel !== undefined && { channel }),
    ...(tier !== undefined && { tier: parseTier(tier) }),
    ...(license !== undefined && { license: readLicenseFile(context, license) }),
    ...(force === true && { force }),
  };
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
async function requireConsent(
  { environment }: Context,
  flags: UpgradeFlags,
  { plan, migration }: Course,
): Promise<void> {
  if (plan.needsDowntime && flags.allowDowntime !== true)
    throw new HyperSyncError(
      codes.upgradeNotPossible,
      'The cluster would lose its quorum while a member restarts. Nothing has changed.',
      { hint: 'Add members first, or accept the downtime with --allow-downtime.' },
    );
  if (flags.yes === true) return;
  const isInteractive = environment.isInteractive?.() === true;
  const move = `${plan.tier === undefined ? 'Upgrade' : 'Move'} the cluster to ${releaseText(plan)}`;
  if (await confirm(environment, `${move}${migration === null ? '' : ` and ${migration.to}`}?`)) return;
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
  readonly migration?: PendingMigration | null;
  /** Whether the command has changed the cluster, or would without its dry run. */
  readonly changed?: boolean;
  readonly error?: HyperSyncError | null;
  /** The exit code if there is no error. */
  readonly exitCode?: number;
}

/** Prints the result and returns the exit code. As JSON, a failure is part of the one result. */
function finish({ report, environment }: Context, outcome: Outcome, text: string): number {
  const { status, plan, migration, changed = false, error = null, exitCode = 0 } = outcome;
  const failure = error === null ? null : { code: error.code, message: error.message, hint: error.hint };
  const migrates = migration && { migration: { from: migration.from, to: migration.to } };
  const facts = {
    changed,
    upgrade: status.upgrade,
    members: status.members,
    plan: plan ?? null,
    ...migrates,
    error: failure,
  };
  report.result({ schemaVersion: 1, kind: 'upgrade', ...facts }, text);
  if (error === null) return exitCode;
  createReporter(environment, 'text').error(error);
  return error.exitCode;
}

import { codes, errorFrom, HyperSyncError, shellWord } from '@hypersync/base';
import { isInContainer, steps } from '@hypersync/base/steps';
import { parseTier, tierCovers, tierName, type TierId } from '@hypersync/manifest';
import { apply, type Applied, type ApplyOptions } from '../activation/apply.ts';
import type { Wanted } from '../command-line/request.ts';
import { notePending, type Context } from '../context.ts';
import { noteUnusedLicense, plannedDifferences, type Difference } from '../desired/differences.ts';
import { keepingRelease, openForTier } from '../desired/kept-release.ts';
import { isSatisfiedDespite, reportUnchanged } from '../desired/satisfied.ts';
import { installedTier } from '../installed.ts';
import { noexecProblem } from '../launchers.ts';
import type { Origin } from '../sources/origin.ts';
import { findNodes } from '../nodes/find-nodes.ts';
import { checkNodes } from '../nodes/stranding.ts';
import { lossesIn, makePlan, targetOf, type Plan } from '../planning/plan.ts';
import { choiceLines, labelOf, planText } from '../planning/plan-text.ts';
import { loadPlan, savePlan, withRequest } from '../planning/plan-file.ts';
import { size } from '../report.ts';
import { describeWithdrawal } from '../planning/withdrawals.ts';
import { findLock } from '../releases/generation.ts';
import { rollbackTargets } from '../releases/rollback-targets.ts';
import { suggest } from '../suggest.ts';

/** The flags of the commands that install a release. */
export interface InstallFlags {
  readonly yes: boolean;
  readonly wanted?: Wanted;
  /** Throws if the plan is not what the caller expects. */
  readonly require?: ApplyOptions['require'];
}

/** `hyper-install --tier T`, and `hyper-install apply` without a plan file. */
export async function install(context: Context, flags: InstallFlags): Promise<number> {
  const tier = wantedTier(context);
  return applyTier(context, tier, flags.wanted, { action: 'install', yes: flags.yes, require: flags.require });
}

/** `hyper-install upgrade`: installs the release that the host's channel has for the installed tier. */
export async function upgrade(context: Context, flags: InstallFlags): Promise<number> {
  const installed = installedTier(context);
  if (installed === null) {
    throw new HyperSyncError(
      codes.notInstalled,
      `Nothing is installed in ${context.settings.root}, so there is nothing to upgrade.`,
    );
  }
  return applyTier(context, installed, flags.wanted, { action: 'upgrade', yes: flags.yes });
}

/**
 * `hyper-install apply FILE`: applies a saved plan exactly, or fails. It does not prompt, because the plan was
 * reviewed.
 */
export async function applySaved(context: Context, file: string, { wanted }: InstallFlags): Promise<number> {
  if ((wanted?.release ?? wanted?.channel) !== undefined)
    throw new HyperSyncError(
      codes.invalidUsage,
      'A saved plan already names its release, so it takes no --release or --channel.',
    );
  const saved = loadPlan(context, file);
  return applyTier(context, parseTier(saved.tier), saved.wanted, {
    action: 'apply',
    yes: true,
    require: saved.require,
  });
}

/** The flags of `hyper-install plan`. */
export interface PlanFlags {
  readonly out: string | null;
  readonly detailedExitcode: boolean;
  readonly wanted?: Wanted;
}

/** `hyper-install plan`: shows what an installation would change, and optionally saves the plan. */
export async function plan(context: Context, flags: PlanFlags): Promise<number> {
  notePending(context);
  const tier = context.settings.tier === null ? (installedTier(context) ?? wantedTier(context)) : wantedTier(context);
  const wanted = keepingRelease(context, tier, flags.wanted);
  const origin = await openForTier(context, tier, flags.wanted);
  try {
    const planned = await makePlan(context, origin);
    const made = withRequest(planned.plan, wanted);
    const differences = plannedDifferences(context, origin, planned);
    const fields = { ...made, changed: differences.length > 0 };
    // The text of the plan shows the withdrawals itself.
    const shown = context.report.form === 'text' ? made.withdrawn.map(describeWithdrawal) : [];
    const { refusal, warnings: ofNodes } = await checkNodes(context, targetOf(origin, made));
    const refused =
      refusal === null ? [] : [`this plan would be refused (${refusal.code}). ${refusal.message} ${refusal.hint}`];
    const warnings = [...made.warnings, ...ofNodes, ...refused];
    for (const message of warnings)
      if (!shown.includes(message)) context.report.progress({ event: 'warning', message });
    if (flags.out !== null) savePlan(context, flags.out, fields);
    const consent = context.settings.allowWeakerEvidence === true ? ['--allow-weaker-evidence'] : [];
    const command = suggest(context, ...applyWords(origin, made, flags.wanted), ...consent);
    const lines = [
      planText(made),
      ...made.withdrawn.map(describeWithdrawal),
      ...choiceLines(context, made, 'would'),
      ...differenceLines(context, differences, 'would'),
      fields.pending || fields.changed
        ? `Nothing was changed. To make these changes, run: ${command}`
        : 'Nothing to do: this release is already installed.',
    ];
    if (made.downloadBytes > 0) lines.push(`Download size: ${size(made.downloadBytes)}.`);
    if (flags.out !== null)
      lines.push(`Saved the plan. To apply it, run: ${suggest(context, 'apply', flags.out, ...consent)}`);
    context.report.result({ ...fields, warnings }, lines.join('\n'));
    return flags.detailedExitcode && fields.changed ? 2 : 0;
  } finally {
    await origin.close();
  }
}

/** Returns the command that makes exactly the changes of a plan. */
function applyWords({ selection }: Origin, made: Plan, { release, channel }: Wanted = {}): readonly string[] {
  return [
    // `--tier` would ask for the channel's release, which this plan holds back.
    ...(selection.isHeld === true ? ['upgrade'] : ['apply', '--tier', made.tier]),
    ...(made.pinned || release !== undefined ? ['--release', String(made.release)] : []),
    ...(channel === undefined ? [] : ['--channel', channel]),
    ...(lossesIn(made).length > 0 ? ['--yes'] : []),
  ];
}

async function applyTier(
  context: Context,
  tier: TierId,
  wanted: Wanted | undefined,
  options: ApplyOptions,
): Promise<number> {
  noteUnusedLicense(context, tier);
  let origin: Origin;
  try {
    origin = await openForTier(context, tier, wanted);
  } catch (thrown) {
    if (options.require !== undefined || !(await isSatisfiedDespite(context, tier, wanted, thrown))) throw thrown;
    const message = `${errorFrom(thrown).message} This host has what was asked for, but may have missed a recall.`;
    context.report.progress({ event: 'warning', message });
    return reportUnchanged(context);
  }
  try {
    const applied = await apply(context, origin, options);
    if (context.settings.allowWeakerEvidence === true) {
      // The dropped demands are forgotten only now, so that a plan or a failed upgrade does not count as consent.
      await origin.catalog.additionalRules?.(tier, { weaker: 'accept' });
      await origin.keepMetadata();
    }
    const noexec = noexecProblem(context);
    if (noexec !== null) context.report.progress({ event: 'warning', message: noexec });
    const { plan, changed, generation, previous, selfTest } = applied;
    const { changes, withdrawn, release, channel, pinned, target } = plan;
    context.report.result(
      {
        schemaVersion: 1,
        kind: 'apply',
        tier,
        release,
        changed,
        generation,
        previous,
        changes,
        withdrawn,
        selfTest,
        channel,
        pinned,
        ...(target !== undefined && { target }),
      },
      await appliedText(context, origin, applied),
    );
    // After a required step, the release that was asked for is still pending.
    return target === undefined ? 0 : 2;
  } finally {
    await origin.close();
  }
}

async function appliedText(context: Context, origin: Origin, applied: Applied): Promise<string> {
  const { report, settings } = context;
  const { tier } = origin.manifest.manifest;
  const { plan, isWritten, differences, generation, previous, selfTest } = applied;
  const onward =
    plan.target &&
    `Release ${labelOf(plan.target)} is not installed yet, because release ${plan.release} is a required step. Restart the nodes of every host with it, and then run: ${suggest(context, 'upgrade')}`;
  if (!isWritten || !differences.includes('packages')) {
    const tested = selfTest === null ? '' : ' Its self-test passed.';
    const same = isWritten ? ` For this tier, it is the same as release ${plan.base?.release}.` : '';
    const installed = `${applied.changed ? '' : 'Nothing to do: '}${tierName(tier)} release ${plan.release} is installed as generation ${generation}.${same}${tested}`;
    const others = [...differenceLines(context, differences, 'does'), ...choiceLines(context, plan)];
    return [installed, ...others, ...(onward === undefined ? [] : [onward])].join('\n');
  }
  const plugins = plan.changes.filter(({ id, action }) => id !== 'runtime' && action !== 'remove').length;
  const test = selfTest === null ? '' : ` Self-test passed in ${selfTest.milliseconds} ms.`;
  const leftQuarantine = plan.withdrawn.some(({ installed, level }) => installed && level === 'quarantine');
  const [earlier] = rollbackTargets(context);
  const hasReplaced = earlier?.id === previous && !leftQuarantine && plan.damage === undefined;
  const canReturn =
    hasReplaced && (origin.license === null || tierCovers(parseTier(origin.license.tier), earlier.lock.tier));
  const back = canReturn ? `\nTo roll back to generation ${previous}: ${suggest(context, 'rollback')}` : '';
  return [
    `${report.style.green('Installed')} ${tierName(tier)} release ${plan.release}: ${plugins} ${plugins === 1 ? 'plugin' : 'plugins'} and the runtime, generation ${generation} in ${settings.root}.${test}`,
    ...(previous === null ? [] : differenceLines(context, differences, 'does')),
    ...choiceLines(context, plan),
    `To see each package's signing key and provenance: ${suggest(context, 'verify')}${back}`,
    onward ?? (await nextStep(context, previous, tier)),
  ].join('\n');
}

/** Says what a command changes besides the packages and the choice of release. */
function differenceLines(
  { settings: { offline, registry } }: Context,
  differences: readonly Difference[],
  verbs: 'would' | 'does',
): readonly string[] {
  const saved = verbs === 'would' ? 'would be saved' : 'is saved';
  const source = offline ?? registry ?? 'the vendor’s registry';
  return [
    ...(differences.includes('license') ? [`The new license ${saved}.`] : []),
    ...(differences.includes('source') ? [`The source ${saved} for later commands: ${source}`] : []),
  ];
}

async function nextStep(context: Context, previous: number | null, tier: TierId): Promise<string> {
  const { environment, settings, store } = context;
  const isOtherTier = (findLock(context, previous)?.tier ?? tier) !== tier;
  if (isOtherTier && !isInContainer() && (await findNodes(context)).nodes.length > 0)
    return `Only this host has changed, and its nodes use ${tierName(tier)} from their next start. To change the whole cluster, one member at a time, ${steps().changeTier(tier)}`;
  const uptimes = previous === null ? [] : ((await environment.nodeUptimes?.(store.root)) ?? []);
  return uptimes.length > 0
    ? 'The running nodes of this host use this generation from their next start.'
    : `To start a demo cluster: ${shellWord(`${settings.root}/bin/hypersync`)} demo`;
}

function wantedTier({ settings }: Context): TierId {
  if (settings.tier !== null) return parseTier(settings.tier);
  throw new HyperSyncError(codes.invalidUsage, 'No tier was given.', {
    hint: 'Pass --tier, for example hyper-install --tier CORE, which needs no license. See hyper-install --help for other commands.',
  });
}

import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { LICENSED_PREFIX, type StoredReport } from '@hypersync/base/host-report';
import type { Secret } from '@hypersync/registry-client';
import { changeReleases } from '../releases/change-releases.ts';
import { setChannel } from '../releases/channels.ts';
import { readHistory } from '../releases/history.ts';
import { readState } from '../tree/catalog-state.ts';
import { isInterrupted } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';
import { recoverAndCheckWorkspace } from './current-workspace.ts';
import { haltRollout, isHalted, notifyOfHalt } from './halt.ts';
import { checkPolicy, nextStep, type NextStep, type RolloutPolicy } from './next-step.ts';
import type { Notifier } from './notifiers.ts';
import { readReports } from './read-reports.ts';
import { openRollouts, type OpenRollout } from './release-contents.ts';
import { recordResumptions, updateLog, withSuccesses } from './rollout-log.ts';
import { tallyReports, tallySources, type Tally } from './tally.ts';

/** The policy and options of {@link advanceRollouts}. */
export interface AdvanceRequest extends RolloutPolicy {
  /** The only channel to advance. The default is every channel. */
  readonly channel?: string | undefined;
  /** The folder or object store in which the registry keeps reports. */
  readonly reports?: string | undefined;
  readonly notifiers?: readonly Notifier[];
  readonly dryRun?: boolean;
}

/** What was decided for one rollout. `percent` is its share before the step. */
export type AdvancedRollout = NextStep & {
  readonly channel: string;
  readonly release: number;
  readonly percent: number;
  /** The customers whose failures count towards a halt. */
  readonly failedCustomers: readonly string[];
  /** The customers whose successes count for this step. */
  readonly succeededCustomers: readonly string[];
};

interface Decision {
  readonly rollout: OpenRollout;
  readonly tally: Tally;
  readonly step: NextStep;
}

type Task = () => Promise<void> | void;

/**
 * Halts each rollout for which enough licensed customers report failures, sends the notifications, and widens the other
 * rollouts if their step is due. If one of these fails, the rest is still done before its error is thrown.
 * @throws HS-1785 if the reports cannot be read, or HS-1786 if some are damaged. No rollout is widened then.
 * @throws HS-1745 or HS-1824 if this copy of the workspace is outdated.
 */
export async function advanceRollouts(
  workspace: Workspace,
  passphrase: Secret | null,
  request: AdvanceRequest,
): Promise<readonly AdvancedRollout[]> {
  checkPolicy(request);
  const { dryRun = false, notifiers = [] } = request;
  // A halt that was interrupted may be in the publisher's state without having reached the hosts.
  if (!dryRun && isInterrupted(workspace.paths.tree))
    await changeReleases(workspace, passphrase, {}, (_state, { draft }) => draft);
  await recoverAndCheckWorkspace(workspace, dryRun);
  checkChannelExists(workspace, request.channel);
  const { location, reports, damaged } = await readReports(workspace, request.reports, LICENSED_PREFIX);
  // Reading the reports may have taken long, so the rollouts are read after them.
  const decisions = decide(workspace, reports, request);

  const halted = dryRun ? [] : decisions.filter(({ rollout, step }) => step.action === 'halt' || isHalted(rollout));
  const halts = halted.map(
    ({ rollout, tally }): Task =>
      () =>
        haltRollout(workspace, passphrase, rollout, tally),
  );
  const notifications = notifiers.flatMap((notifier): Task[] => [
    ...halted.map(
      ({ rollout, tally }): Task =>
        () =>
          notifyOfHalt(workspace, rollout, tally, notifier),
    ),
    () => notifier.check?.(),
  ]);
  const widenings = decisions.map(({ rollout, tally, step }): Task => async () => {
    // The successes are recorded first, so that they cannot count for the next step too.
    if (!dryRun) updateLog(workspace, (log) => withSuccesses(log, rollout, tally.succeededCustomers));
    if (step.action !== 'widen') return;
    if (damaged.length > 0) throw damagedReports(location, damaged);
    if (!dryRun) await widen(workspace, passphrase, rollout, step.to);
  });
  const resumptions = dryRun ? [] : [(): void => recordResumptions(workspace)];
  await runAll(workspace, [...resumptions, ...halts, ...notifications, ...widenings]);

  return decisions.map(({ rollout: { channel, release, percent }, step, tally }) => ({
    channel,
    release,
    percent,
    ...step,
    failedCustomers: tally.failedCustomers,
    succeededCustomers: tally.succeededCustomers,
  }));
}

function checkChannelExists(workspace: Workspace, name: string | undefined): void {
  if (name === undefined) return;
  const { channels } = readHistory(workspace);
  if (Object.hasOwn(channels, name)) return;
  throw new HyperSyncError(codes.invalidUsage, `There is no channel ${JSON.stringify(name.slice(0, 80))}.`, {
    hint: `Pass one of these to --channel, or leave it out: ${Object.keys(channels).join(', ')}.`,
  });
}

function decide(workspace: Workspace, reports: readonly StoredReport[], request: AdvanceRequest): readonly Decision[] {
  const state = readState(workspace.paths.tree, workspace.vendor);
  const sources = tallySources(workspace, state, reports);
  return openRollouts(state)
    .filter(({ channel }) => request.channel === undefined || channel === request.channel)
    .map((rollout) => {
      const tally = tallyReports(rollout, sources);
      return { rollout, tally, step: nextStep(rollout, tally, request, sources.now) };
    });
}

/** Runs every task in order. It then throws the first error, and reports the others as progress. */
async function runAll({ onProgress }: Workspace, tasks: readonly Task[]): Promise<void> {
  let first: HyperSyncError | undefined;
  for (const task of tasks) {
    try {
      await task();
    } catch (thrown) {
      const error = errorFrom(thrown);
      first ??= error;
      if (error.message !== first.message) onProgress({ step: 'failed', detail: `${error.code} ${error.message}` });
    }
  }
  if (first !== undefined) throw first;
}

async function widen(
  workspace: Workspace,
  passphrase: Secret | null,
  rollout: OpenRollout,
  percent: number,
): Promise<void> {
  const { channel, release } = rollout;
  // This check runs under the tree's lock. Without the check, the step could undo a change that the vendor has just
  // made.
  const onPlan = (): void => {
    const current = readHistory(workspace).channels[channel]?.rollout;
    if (current?.percent === rollout.percent && current.changed === rollout.changed) return;
    throw new HyperSyncError(codes.releaseRefused, `Another command has just changed the rollout to ${channel}.`, {
      hint: 'Run the command again.',
    });
  };
  const request = { channel, release: String(release), expected: release, percent };
  try {
    const { plan } = await setChannel(workspace, passphrase, request, { onPlan });
    for (const detail of plan.warnings ?? []) workspace.onProgress({ step: 'warning:', detail });
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    if (code !== codes.fixDropped) throw thrown;
    // The original hint names a flag that only `channel set` has.
    const command = `hyper-publish channel set ${channel} ${release} --percent ${percent}`;
    throw new HyperSyncError(code, message, { hint: `To see how to keep or drop the fixes, run:\n  ${command}` });
  }
  workspace.onProgress({ step: 'widened', detail: `release ${release} on ${channel} to ${percent}%` });
}

function damagedReports(location: string, damaged: readonly string[]): HyperSyncError {
  const message = `No rollout was widened, because ${damaged.length} report(s) in ${location} are damaged. The first is ${damaged[0]}.`;
  return new HyperSyncError(codes.reportsDamaged, message);
}

import { codes, HyperSyncError } from '@hypersync/base';
import { LICENSED_PREFIX, reportName, type StoredReport } from '@hypersync/base/host-report';
import type { Secret } from '@hypersync/registry-client';
import { changeReleases } from '../releases/change-releases.ts';
import { changeRollout, setChannel } from '../releases/channels.ts';
import { readHistory, type ReleaseHistory } from '../releases/history.ts';
import { readState } from '../tree/catalog-state.ts';
import { isInterrupted } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';
import { customersOf, failuresIn } from './failures.ts';
import { readHalts, writeHalts, type Halt } from './halts.ts';
import { checkPolicy, nextStep, type NextStep, type RolloutPolicy } from './next-step.ts';
import { readReports } from './read-reports.ts';

export interface AdvanceRequest extends RolloutPolicy {
  /** The only channel to advance. The default is every channel. */
  readonly channel?: string | undefined;
  /** The folder or object store in which the registry keeps reports. */
  readonly reports?: string | undefined;
  readonly dryRun?: boolean;
}

/** What was decided for one rollout. `percent` is its share before the step. */
export type AdvancedRollout = NextStep & {
  readonly channel: string;
  readonly release: number;
  readonly percent: number;
  /** The customers whose failures count towards a halt. */
  readonly failedCustomers: readonly string[];
};

type Rollout = NonNullable<ReleaseHistory['channels'][string]['rollout']> & { readonly channel: string };

interface Decision {
  readonly rollout: Rollout;
  readonly step: NextStep;
  readonly failed: readonly StoredReport[];
  readonly failedCustomers: readonly string[];
}

/**
 * Halts each rollout for which enough licensed customers report failures, and widens the others if their step is due.
 * @throws HS-1785 if the reports cannot be read, or HS-1786 if some are damaged. No rollout is widened then.
 */
export async function advanceRollouts(
  workspace: Workspace,
  passphrase: Secret | null,
  request: AdvanceRequest,
): Promise<readonly AdvancedRollout[]> {
  checkPolicy(request);
  const isLive = request.dryRun !== true;
  // A halt that was interrupted may be in the publisher's state without having reached the hosts.
  if (isLive && isInterrupted(workspace.paths.tree))
    await changeReleases(workspace, passphrase, {}, (_state, { draft }) => draft);
  const { location, reports, damaged } = await readReports(workspace, request.reports, LICENSED_PREFIX);
  // Reading the reports may have taken long, so the rollouts are read after them.
  const history = readHistory(workspace);
  const rollouts = rolloutsIn(history, request.channel);
  const revoked = new Set(readState(workspace.paths.tree, workspace.vendor).revokedSerials);
  const licensed = reports.filter(({ license }) => license !== null && !revoked.has(license.serial));
  const recorded = readHalts(workspace);
  let halts = recorded.filter(({ channel, release }) => history.channels[channel]?.rollout?.release === release);
  const decisions = rollouts.map((rollout) => decide(rollout, licensed, halts, request, workspace.clock.now()));
  for (const decision of decisions) {
    if (!isLive || decision.step.action !== 'halt') continue;
    await halt(workspace, passphrase, decision);
    halts = [...halts, haltOf(decision)];
    writeHalts(workspace, halts);
  }
  if (isLive && halts.length < recorded.length) writeHalts(workspace, halts);
  for (const { rollout, step } of decisions) {
    if (step.action !== 'widen') continue;
    if (damaged.length > 0) throw damagedReports(location, damaged);
    if (isLive) await widen(workspace, passphrase, rollout, step.to);
  }
  return decisions.map(({ rollout: { channel, release, percent }, step, failedCustomers }) => ({
    channel,
    release,
    percent,
    ...step,
    failedCustomers,
  }));
}

function rolloutsIn({ channels }: ReleaseHistory, only: string | undefined): readonly Rollout[] {
  if (only !== undefined && !Object.hasOwn(channels, only)) {
    throw new HyperSyncError(codes.invalidUsage, `There is no channel ${JSON.stringify(only.slice(0, 80))}.`, {
      hint: `Pass one of these to --channel, or leave it out: ${Object.keys(channels).join(', ')}.`,
    });
  }
  return Object.entries(channels).flatMap(([channel, { rollout }]) =>
    rollout === null || (only !== undefined && channel !== only) ? [] : [{ ...rollout, channel }],
  );
}

function decide(
  rollout: Rollout,
  reports: readonly StoredReport[],
  halts: readonly Halt[],
  policy: RolloutPolicy,
  now: number,
): Decision {
  const accepted = new Set(halts.filter(({ channel }) => channel === rollout.channel).flatMap((one) => one.reports));
  const failed = reports.filter(
    (stored) =>
      failuresIn(stored).some(({ release, recovered }) => release === rollout.release && !recovered) &&
      !accepted.has(reportName(stored)),
  );
  const failedCustomers = customersOf(failed.flatMap(({ license }) => license ?? []));
  return { rollout, step: nextStep(rollout, failedCustomers.length, policy, now), failed, failedCustomers };
}

async function halt(
  workspace: Workspace,
  passphrase: Secret | null,
  { rollout, failedCustomers }: Decision,
): Promise<void> {
  const { channel, release } = rollout;
  const reason = `halted after failures at ${failedCustomers.length} customer(s)`;
  await changeRollout(workspace, passphrase, { channel, action: 'pause', reason, expected: release });
  workspace.onProgress({ step: 'halted', detail: `release ${release} on ${channel}` });
}

async function widen(
  workspace: Workspace,
  passphrase: Secret | null,
  rollout: Rollout,
  percent: number,
): Promise<void> {
  const { channel, release } = rollout;
  // This runs under the tree's lock. Without it, the step could undo a change that the vendor has just made.
  const onPlan = (): void => {
    const current = readHistory(workspace).channels[channel]?.rollout;
    if (current?.percent === rollout.percent && current.changed === rollout.changed) return;
    throw new HyperSyncError(codes.releaseRefused, `Another command has just changed the rollout to ${channel}.`, {
      hint: 'Run the command again.',
    });
  };
  await setChannel(
    workspace,
    passphrase,
    { channel, release: String(release), expected: release, percent },
    { onPlan },
  );
}

function haltOf({ rollout: { channel, release }, failed }: Decision): Halt {
  return { channel, release, reports: failed.map(reportName) };
}

function damagedReports(location: string, damaged: readonly string[]): HyperSyncError {
  const message = `No rollout was widened, because ${damaged.length} report(s) in ${location} are damaged. The first is ${damaged[0]}.`;
  return new HyperSyncError(codes.reportsDamaged, message);
}

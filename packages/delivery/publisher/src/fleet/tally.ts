/** @file Counts what licensed customers report about a rollout. */
import { isHyperSyncError } from '@hypersync/base';
import { reportName, SILENT_DAYS, type StoredReport } from '@hypersync/base/host-report';
import { releaseFor } from '@hypersync/manifest';
import { listLicenses } from '../licenses.ts';
import type { CatalogState } from '../tree/catalog-state.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { customersOf, rolloutFailure, splitByTier } from './failures.ts';
import { openRollouts, ReleaseContents, type OpenRollout } from './release-contents.ts';
import { readLog, withResumptions, type RolloutLog } from './rollout-log.ts';

/** The reports and records from which the rollouts of one run are tallied. */
export interface TallySources {
  /** The reports that came with a license that is not revoked, split by tier. */
  readonly licensed: readonly StoredReport[];
  /**
   * The reports whose license is revoked, from customers who have another valid license. Only their failures count,
   * because the license may have been stolen, and a forged success would widen a rollout.
   */
  readonly superseded: readonly StoredReport[];
  readonly contents: ReleaseContents;
  readonly log: RolloutLog;
  readonly now: number;
}

/** The licensed customers who have failed, succeeded or not yet upgraded in one rollout. */
export interface Tally {
  /** The file names of the reports whose failures count towards a halt. */
  readonly failedReports: readonly string[];
  readonly failedCustomers: readonly string[];
  /** The customers who run the rollout's change, have no such failure, and did not count for an earlier step. */
  readonly succeededCustomers: readonly string[];
  /** The other customers who could still count for this step, because it offers the change to a host that reports. */
  readonly awaitedCustomers: readonly string[];
}

/** Sorts the reports by the state of their licenses, and reads the rollout log. */
export function tallySources(
  workspace: Workspace,
  state: CatalogState,
  reports: readonly StoredReport[],
): TallySources {
  const revoked = new Set(state.revokedSerials);
  const withRevoked = reports.filter(({ license }) => license !== null && revoked.has(license.serial));
  return {
    licensed: reports.filter(({ license }) => license !== null && !revoked.has(license.serial)).flatMap(splitByTier),
    superseded: ofCurrentCustomers(workspace, withRevoked).flatMap(splitByTier),
    contents: new ReleaseContents(workspace.paths.tree, state),
    log: withResumptions(readLog(workspace), openRollouts(state)),
    now: workspace.clock.now(),
  };
}

/** Keeps the reports of customers who have a license that is neither revoked nor past its grace period. */
function ofCurrentCustomers(workspace: Workspace, reports: readonly StoredReport[]): readonly StoredReport[] {
  if (reports.length === 0) return [];
  const now = workspace.clock.now();
  try {
    const current = listLicenses(workspace).filter(
      ({ revoked, terms }) => !revoked && now < terms.expires + terms.graceDays * DAY,
    );
    const customers = new Set(current.map(({ terms }) => terms.customer));
    return reports.filter(({ license }) => license !== null && customers.has(license.customer));
  } catch (thrown) {
    // A damaged license record must not prevent a halt.
    if (!isHyperSyncError(thrown)) throw thrown;
    workspace.onProgress({ step: 'note', detail: `failures under every revoked license count. ${thrown.message}` });
    return reports;
  }
}

/** Counts the failures and successes of a rollout. A failure that the vendor has accepted does not count again. */
export function tallyReports(rollout: OpenRollout, { licensed, superseded, contents, log, now }: TallySources): Tally {
  const accepted = log.halts.filter((halt) => halt.channel === rollout.channel && halt.accepted === true);
  const earlierSteps = log.steps.filter((step) => step.channel === rollout.channel && step.percent < rollout.percent);

  const hasChange = ({ report }: StoredReport, release: number | null): boolean =>
    release !== null && contents.hasChange(rollout, report.tier, release);
  const hasFailed = (stored: StoredReport): boolean => rolloutFailure(stored, rollout, contents)?.recovered === false;
  const isAccepted = (stored: StoredReport): boolean =>
    accepted
      .filter(({ release }) => release === rollout.release || hasChange(stored, release))
      .some(({ reports }) => reports.includes(reportName(stored)));
  const hasCounted = (stored: StoredReport): boolean =>
    earlierSteps
      .filter(({ release }) => hasChange(stored, release))
      .some(({ customers }) => customers.some((customer) => customer === stored.license?.customer));

  const failed = [...licensed, ...superseded].filter((stored) => hasFailed(stored) && !isAccepted(stored));
  const excluded = sendersOf([...failed, ...licensed.filter(hasCounted)]);
  const healthy = licensed.filter(
    (stored) => Date.parse(stored.received) > now - SILENT_DAYS * DAY && !hasFailed(stored),
  );
  const running = sendersOf(healthy.filter((stored) => hasChange(stored, stored.report.release)));
  const offered = sendersOf(
    healthy.filter((stored) => isOffered(rollout, stored) && hasChange(stored, rollout.release)),
  );
  return {
    failedReports: [...new Set(failed.map(reportName))],
    failedCustomers: [...sendersOf(failed)],
    succeededCustomers: [...running].filter((customer) => !excluded.has(customer)),
    awaitedCustomers: [...offered].filter((customer) => !running.has(customer) && !excluded.has(customer)),
  };
}

function sendersOf(reports: readonly StoredReport[]): ReadonlySet<string> {
  return new Set(customersOf(reports.flatMap(({ license }) => license ?? [])));
}

/** Checks whether a host's next upgrade would take the rollout's release. */
function isOffered(rollout: OpenRollout, { license, report }: StoredReport): boolean {
  if (license === null || report.release === null || report.pinned || report.channel !== rollout.channel) return false;
  if (rollout.customers.includes(license.customer)) return true;
  const host = { customer: license.customer, installation: null, installed: report.release };
  return releaseFor({ release: rollout.base, rollout: { ...rollout, customers: [] } }, host) === rollout.release;
}

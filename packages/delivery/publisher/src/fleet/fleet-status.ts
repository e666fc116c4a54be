import { SILENT_DAYS, type StoredReport } from '@hypersync/base/host-report';
import type { Revocation, YankLevel } from '@hypersync/manifest';
import { readHistory, type ReleaseHistory } from '../releases/history.ts';
import { readState } from '../tree/catalog-state.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { customersOf, failuresIn, type HostFailure } from './failures.ts';
import { readReports } from './read-reports.ts';

/** A host as it last reported itself. */
export interface FleetHost {
  /** Null for a host without a license. */
  readonly customer: string | null;
  readonly installation: string;
  readonly tier: string | null;
  readonly channel: string;
  readonly pinned: boolean;
  readonly release: number | null;
  readonly installer: string;
  /** When the registry received the report. */
  readonly received: string;
  /** The recalled versions that the host has installed. */
  readonly recalled: readonly { readonly package: string; readonly version: string; readonly level: YankLevel }[];
}

/** How one release fares. Failures from which a host has recovered are counted only in `recoveredHosts`. */
export interface FleetRelease {
  readonly number: number;
  readonly name: string | null;
  readonly hosts: number;
  readonly customers: number;
  readonly recalledHosts: number;
  readonly failedHosts: number;
  readonly failedCustomers: number;
  readonly recoveredHosts: number;
}

export interface FleetRollout {
  readonly channel: string;
  readonly release: number;
  readonly percent: number;
  readonly paused: boolean;
  readonly reason: string | null;
}

/** What the hosts that report to a vendor run, and how their upgrades went. */
export interface FleetStatus {
  readonly vendor: string;
  readonly location: string;
  readonly at: string;
  /** Only the hosts that have reported within this many days are included. `silentHosts` counts the others. */
  readonly days: number;
  readonly silentHosts: number;
  readonly rollouts: readonly FleetRollout[];
  /** The published releases that a host runs or has failed to install, newest first. */
  readonly releases: readonly FleetRelease[];
  readonly hosts: readonly FleetHost[];
  readonly failures: readonly HostFailure[];
  /** The files that are not valid reports. */
  readonly damaged: readonly string[];
}

export interface FleetOptions {
  /** The folder or object store in which the registry keeps reports. */
  readonly reports?: string | undefined;
  /** @default 30 */
  readonly days?: number;
}

/**
 * Summarizes the reports of hosts. It needs no passphrase and writes nothing.
 * @throws HS-1785 if the reports cannot be read.
 */
export async function fleetStatus(workspace: Workspace, options: FleetOptions = {}): Promise<FleetStatus> {
  const { days = SILENT_DAYS } = options;
  const { location, reports, damaged } = await readReports(workspace, options.reports);
  const { vendor } = workspace;
  const state = readState(workspace.paths.tree, vendor);
  const history = readHistory(workspace);
  const now = workspace.clock.now();
  const isRecent = ({ received }: StoredReport): boolean => Date.parse(received) > now - days * DAY;
  const recent = withoutDuplicates(reports.filter(isRecent)).toSorted(bySender);
  const hosts = recent.map((stored) => describeHost(stored, state.yanked));
  const failures = recent.flatMap(failuresIn).toSorted((a, b) => b.release - a.release);
  return {
    vendor,
    location,
    at: new Date(now).toISOString(),
    days,
    silentHosts: reports.filter((stored) => !isRecent(stored)).length,
    rollouts: Object.entries(history.channels).flatMap(([channel, { rollout }]) => {
      if (rollout === null) return [];
      const { release, percent, paused, reason } = rollout;
      return [{ channel, release, percent, paused, reason }];
    }),
    // A host can claim any number.
    releases: describeReleases(hosts, failures, history).filter(({ number }) => number <= state.release),
    hosts,
    failures,
    damaged,
  };
}

/** Drops what a host reported before it had a license. A report without a license never hides one with a license. */
function withoutDuplicates(reports: readonly StoredReport[]): readonly StoredReport[] {
  const licensed = new Set(reports.filter(({ license }) => license !== null).map(({ report }) => report.installation));
  return reports.filter(({ license, report }) => license !== null || !licensed.has(report.installation));
}

function bySender(a: StoredReport, b: StoredReport): number {
  return (
    Number(a.license === null) - Number(b.license === null) ||
    (a.license?.customer ?? '').localeCompare(b.license?.customer ?? '', 'en') ||
    a.report.installation.localeCompare(b.report.installation, 'en')
  );
}

function describeHost({ license, received, report }: StoredReport, yanked: readonly Revocation[]): FleetHost {
  const { installation, tier, channel, pinned, release, installer, packages } = report;
  const recalled = yanked
    .filter((yank) => packages[yank.package] === yank.version)
    .map((yank) => ({ package: yank.package, version: yank.version, level: yank.level }));
  const customer = license?.customer ?? null;
  return { customer, installation, tier, channel, pinned, release, installer, received, recalled };
}

function describeReleases(
  hosts: readonly FleetHost[],
  failures: readonly HostFailure[],
  history: ReleaseHistory,
): readonly FleetRelease[] {
  const names = new Map(history.releases.map(({ number, name }) => [number, name]));
  const hostsByRelease = Map.groupBy(hosts, ({ release }) => release);
  const failuresByRelease = Map.groupBy(failures, ({ release }) => release);
  const numbers = new Set([...hostsByRelease.keys(), ...failuresByRelease.keys()].filter((number) => number !== null));
  return [...numbers]
    .sort((a, b) => b - a)
    .map((number) => {
      const running = hostsByRelease.get(number) ?? [];
      const all = failuresByRelease.get(number) ?? [];
      const failed = all.filter(({ recovered }) => !recovered);
      return {
        number,
        name: names.get(number) ?? null,
        hosts: running.length,
        customers: customersOf(running).length,
        recalledHosts: running.filter(({ recalled }) => recalled.length > 0).length,
        failedHosts: failed.length,
        failedCustomers: customersOf(failed).length,
        recoveredHosts: all.length - failed.length,
      };
    });
}

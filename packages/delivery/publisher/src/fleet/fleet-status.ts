import { isUninstalled, SILENT_DAYS, type StoredReport } from '@hypersync/base/host-report';
import type { Revocation, YankLevel } from '@hypersync/manifest';
import { listLicenses, type IssuedLicense } from '../licenses.ts';
import { latestReplacement } from '../licenses/terms.ts';
import { readState, type CatalogState } from '../tree/catalog-state.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { customersOf, failuresIn, releaseFailure, rolloutFailure, splitByTier, type HostFailure } from './failures.ts';
import { readReports } from './read-reports.ts';
import { openRollouts, type ReleaseContents } from './release-contents.ts';
import { tallyReports, tallySources } from './tally.ts';

/** A host as it last reported itself. */
export interface FleetHost {
  /** The customer's ID, or null for a host without a license. */
  readonly customer: string | null;
  /** The serial number of the license that the host has reported with. */
  readonly license: string | null;
  /** The license that the host should have instead, because it has replaced the host's. */
  readonly replacedBy: { readonly serial: string; readonly tier: string; readonly since: string } | null;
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

/**
 * The hosts that run one release or have failed with it. Failures with the same contents under another release number
 * count too. A failure from which the host has recovered is counted only in `recoveredHosts`.
 */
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

/** An open rollout, and what licensed customers have reported about it. */
export interface FleetRollout {
  readonly channel: string;
  readonly release: number;
  readonly percent: number;
  readonly paused: boolean;
  readonly reason: string | null;
  /** The customers whose failures count towards a halt. */
  readonly failedCustomers: readonly string[];
  /** The customers whose successes count for the current step. */
  readonly succeededCustomers: readonly string[];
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
  /** The failures that hosts have reported, including hosts that have since been uninstalled. */
  readonly failures: readonly HostFailure[];
  /** The customers who have a valid license, but no stored report. */
  readonly neverReported: readonly string[];
  /** The names of the listed customers whose names differ from their IDs. */
  readonly customerNames: readonly { readonly customer: string; readonly name: string }[];
  /** The files that are not valid reports. */
  readonly damaged: readonly string[];
}

/** The options of {@link fleetStatus}. */
export interface FleetOptions {
  /** The folder or object store in which the registry keeps reports. */
  readonly reports?: string | undefined;
  /**
   * Hosts that have not reported within this many days are left out.
   * @default 30
   */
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
  const sources = tallySources(workspace, state, reports);
  const { contents, now } = sources;
  const isRecent = ({ received }: StoredReport): boolean => Date.parse(received) > now - days * DAY;
  const isInstalled = ({ report }: StoredReport): boolean => !isUninstalled(report);
  const recent = withoutDuplicates(reports.filter(isRecent)).toSorted(bySender);
  const licenses = listLicenses(workspace);
  const bySerial = new Map(licenses.map((one) => [one.terms.serial, one]));
  const hosts = recent.filter(isInstalled).map((stored) => ({
    ...describeHost(stored, state.yanked),
    replacedBy: replacementOf(stored, bySerial, now),
  }));
  const silent = neverReported(licenses, reports, now);
  const failures = recent
    .flatMap(splitByTier)
    .flatMap((stored) => failuresIn(stored, contents))
    .toSorted((a, b) => b.release - a.release);
  return {
    vendor,
    location,
    at: new Date(now).toISOString(),
    days,
    silentHosts: reports.filter((stored) => isInstalled(stored) && !isRecent(stored)).length,
    rollouts: openRollouts(state).map((rollout) => {
      const { channel, release, percent, paused, reason } = rollout;
      const { failedCustomers, succeededCustomers } = tallyReports(rollout, sources);
      return { channel, release, percent, paused, reason, failedCustomers, succeededCustomers };
    }),
    releases: describeReleases({ hosts, failures }, recent, state, contents),
    hosts,
    failures,
    neverReported: silent,
    customerNames: namesOf(new Set([...customersOf([...hosts, ...failures]), ...silent]), licenses),
    damaged,
  };
}

function replacementOf(
  { license }: StoredReport,
  bySerial: ReadonlyMap<string, IssuedLicense>,
  now: number,
): FleetHost['replacedBy'] {
  const held = bySerial.get(license?.serial ?? '');
  if (held === undefined || held.replacedBy === null || held.replacedBy.from > now) return null;
  const { serial, tier } = latestReplacement(held, bySerial, now).terms;
  return { serial, tier, since: new Date(held.replacedBy.from).toISOString() };
}

function namesOf(ids: ReadonlySet<string>, licenses: readonly IssuedLicense[]): FleetStatus['customerNames'] {
  const named = licenses.filter(({ terms, name }) => name !== terms.customer && ids.has(terms.customer));
  const names = new Map(named.map(({ terms, name }) => [terms.customer, name]));
  return Array.from(names, ([customer, name]) => ({ customer, name }));
}

function neverReported(
  licenses: readonly IssuedLicense[],
  reports: readonly StoredReport[],
  now: number,
): readonly string[] {
  const reported = new Set(reports.map(({ license }) => license?.customer));
  const valid = licenses
    .flatMap(({ terms, revoked }) => (revoked ? [] : [terms]))
    .filter(({ notBefore, expires, graceDays }) => notBefore <= now && now < expires + graceDays * DAY);
  return customersOf(valid).filter((customer) => !reported.has(customer));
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

function describeHost(
  { license, received, report }: StoredReport,
  yanked: readonly Revocation[],
): Omit<FleetHost, 'replacedBy'> {
  const { installation, tier, channel, pinned, release, installer, packages } = report;
  const recalled = yanked
    .filter((yank) => packages[yank.package] === yank.version)
    .map((yank) => ({ package: yank.package, version: yank.version, level: yank.level }));
  const customer = license?.customer ?? null;
  return {
    customer,
    license: license?.serial ?? null,
    installation,
    tier,
    channel,
    pinned,
    release,
    installer,
    received,
    recalled,
  };
}

function describeReleases(
  { hosts, failures }: Pick<FleetStatus, 'hosts' | 'failures'>,
  reports: readonly StoredReport[],
  state: CatalogState,
  contents: ReleaseContents,
): readonly FleetRelease[] {
  const names = new Map(state.releases?.map(({ number, name }) => [number, name]));
  const rollouts = openRollouts(state);
  const hostsByRelease = Map.groupBy(hosts, ({ release }) => release);
  const withFailures = reports
    .filter(({ report }) => report.outcomes.some(({ result }) => result !== 'installed'))
    .map(splitByTier);
  const failuresOf = (number: number): readonly HostFailure[] => {
    const rollout = rollouts.find(({ release }) => release === number);
    return withFailures.flatMap((tiers) => {
      const ofHost = tiers.flatMap(
        (stored) =>
          (rollout && rolloutFailure(stored, rollout, contents)) ?? releaseFailure(stored, number, contents) ?? [],
      );
      return ofHost.find(({ recovered }) => !recovered) ?? ofHost.slice(0, 1);
    });
  };
  const failing = rollouts.filter(({ release }) => failuresOf(release).length > 0);
  const claimed = new Set([...hosts, ...failures, ...failing].flatMap(({ release }) => release ?? []));
  // Reports are untrusted and can name any number, so unpublished numbers are dropped.
  return [...claimed]
    .filter((number) => number <= state.release)
    .sort((a, b) => b - a)
    .map((number) => {
      const running = hostsByRelease.get(number) ?? [];
      const all = failuresOf(number);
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

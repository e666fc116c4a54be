import { outcomeTierEntry, type Failure, type Outcome, type StoredReport } from '@hypersync/base/host-report';
import { TIERS } from '@hypersync/manifest';
import type { OpenRollout, ReleaseContents } from './release-contents.ts';

/** A failure of one release on one host. */
export interface HostFailure {
  readonly release: number;
  /** Null for a host without a license. */
  readonly customer: string | null;
  readonly installation: string;
  readonly result: Failure;
  readonly code: string | null;
  /** The time according to the host. */
  readonly at: string;
  /** Whether the host has since installed the same contents successfully. */
  readonly recovered: boolean;
}

/**
 * Splits a report into one report for each tier in which the host has had outcomes. In a tier that the host has left,
 * the host counts as uninstalled.
 */
export function splitByTier(stored: StoredReport): readonly StoredReport[] {
  const { report } = stored;
  const occurredIn = (tier: string, index: number): boolean => {
    const [name, version] = outcomeTierEntry(index, tier);
    return report.packages[name] === version;
  };
  const byTier = Map.groupBy(
    report.outcomes,
    (_, index) => TIERS.find((tier) => occurredIn(tier, index)) ?? report.tier,
  );
  return [...new Set([report.tier, ...byTier.keys()])].map((tier) => {
    const release = tier === report.tier ? report.release : null;
    return { ...stored, report: { ...report, tier, release, outcomes: byTier.get(tier) ?? [] } };
  });
}

/** Lists a host's last failure for each release. Releases with the same contents count as one. */
export function failuresIn(stored: StoredReport, contents: ReleaseContents): readonly HostFailure[] {
  const releases = new Set(stored.report.outcomes.map(({ release }) => release));
  return [...releases].flatMap((release) => {
    const failure = releaseFailure(stored, release, contents);
    return failure?.release === release ? [failure] : [];
  });
}

/** Returns a host's last failure with the contents of a release, under any number. */
export function releaseFailure(stored: StoredReport, release: number, contents: ReleaseContents): HostFailure | null {
  return lastFailure(stored, contents, (outcome) => contents.areSame(stored.report.tier, outcome.release, release));
}

/** Returns a host's last failure with what a rollout changes for its tier. */
export function rolloutFailure(
  stored: StoredReport,
  rollout: OpenRollout,
  contents: ReleaseContents,
): HostFailure | null {
  return lastFailure(stored, contents, ({ release, result }) => {
    // A release has signed files of its own, which can be bad even in a tier whose contents stay the same.
    const isAboutFiles = release === rollout.release && (result === 'verification-failed' || result === 'installed');
    return isAboutFiles || contents.hasChange(rollout, stored.report.tier, release);
  });
}

/**
 * Returns the last failure among the relevant outcomes. The order of the report decides, because the host's clock may
 * be wrong.
 */
function lastFailure(
  { license, report }: StoredReport,
  contents: ReleaseContents,
  isRelevant: (outcome: Outcome) => boolean,
): HostFailure | null {
  const outcomes = report.outcomes.filter(isRelevant);
  const last = outcomes.findLast((outcome): outcome is Outcome & { result: Failure } => outcome.result !== 'installed');
  if (last === undefined) return null;
  const { release, result, code, at } = last;
  // The installer of 0.3.0 also reports a rollback between two numbers of the same contents.
  const stillRuns =
    result === 'rolled-back' &&
    report.release !== null &&
    report.release !== release &&
    contents.areSame(report.tier, report.release, release);
  const recovered = stillRuns || last !== outcomes.at(-1);
  return {
    release,
    customer: license?.customer ?? null,
    installation: report.installation,
    result,
    code,
    at,
    recovered,
  };
}

/** Lists the distinct customers of hosts or failures, in order. Hosts without a license have none. */
export function customersOf(entries: readonly { readonly customer: string | null }[]): readonly string[] {
  return [...new Set(entries.flatMap(({ customer }) => customer ?? []))].sort();
}

/** @file The reports that hosts send to their vendor, and how a registry stores them for the publisher. */
import { toUtf8 } from './encoding/bytes.ts';
import { sha256Hex } from './encoding/digest.ts';

/** The ways in which a release can fail on a host. */
export const FAILURES = ['self-test-failed', 'verification-failed', 'rolled-back'] as const;

export type Failure = (typeof FAILURES)[number];

/** What became of one release on a host. */
export interface Outcome {
  readonly release: number;
  /** The release that was active before the command, if any. */
  readonly from: number | null;
  readonly result: 'installed' | Failure;
  /** The error's code, such as HS-1608. */
  readonly code: string | null;
  readonly at: string;
}

/** The state of one host, as `host-report.schema.json` describes it. Each report replaces the one before. */
export interface HostReport {
  readonly schemaVersion: 1;
  readonly kind: 'host-report';
  readonly installation: string;
  readonly installer: string;
  readonly tier: string | null;
  readonly channel: string;
  readonly pinned: boolean;
  readonly release: number | null;
  readonly packages: Readonly<Record<string, string>>;
  /** The recent outcomes, oldest first. A repeated outcome is listed once, with its latest time. */
  readonly outcomes: readonly Outcome[];
}

/**
 * Whether a host has sent this report when it was uninstalled. Such a report names a tier but no release. It has no
 * field of its own for that, because released registries and publishers refuse unknown fields.
 */
export function isUninstalled({ tier, release }: HostReport): boolean {
  return tier !== null && release === null;
}

/**
 * Returns the entry of `packages` which says that an outcome occurred in another tier than the report's. It has the
 * form of a package, because released registries and publishers refuse unknown fields.
 */
export function outcomeTierEntry(index: number, tier: string): readonly [name: string, version: string] {
  return [`@outcome-tier/${index}`, `0.0.0-${tier}`];
}

/** A report with the facts that the registry has established itself. */
export interface StoredReport {
  readonly schemaVersion: 1;
  readonly kind: 'stored-report';
  /** The verified license that the report was sent with, if any. */
  readonly license: { readonly customer: string; readonly serial: string } | null;
  readonly received: string;
  readonly report: HostReport;
}

/** The path below a registry's URL to which reports are posted. */
export const REPORTS_PATH = '-/hypersync/reports';

export const MAX_OUTCOMES = 20;
export const MAX_REPORT_BYTES = 16 * 1024;
export const MAX_STORED_REPORT_BYTES = MAX_REPORT_BYTES + 4096;

/** The days after which a host that has sent nothing is taken to be gone. */
export const SILENT_DAYS = 30;

/** The file that a registry creates where it stores reports. It tells a wrong location from a fleet without reports. */
export const REPORTS_MARKER = 'hypersync-reports.json';

/** The start of the names of all reports that came with a license. */
export const LICENSED_PREFIX = 'customer-';

/** Returns the start of the names of one customer's reports, or of those that came without a license. */
export function reportPrefix(customer: string | null): string {
  return customer === null ? 'anonymous.' : `${LICENSED_PREFIX}${sha256Hex(toUtf8(customer))}.`;
}

/** Returns the file name of a stored report. It includes the customer, so that nobody can replace another's report. */
export function reportName({ license, report }: StoredReport): string {
  return `${reportPrefix(license?.customer ?? null)}${report.installation}.json`;
}

/** Tells stored reports from the marker and from temporary files. */
export function isReportName(name: string): boolean {
  return /^(anonymous|customer-[0-9a-f]{64})\.[0-9a-f]{32}\.json$/.test(name);
}

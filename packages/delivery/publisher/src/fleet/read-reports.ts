import { readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { codes, HyperSyncError, isHyperSyncError, parseJson } from '@hypersync/base';
import { isReportName, MAX_STORED_REPORT_BYTES, reportName, REPORTS_MARKER } from '@hypersync/base/host-report';
import type { HostReport, StoredReport } from '@hypersync/base/host-report';
import { anyText, nullable, oneOf, record } from '@hypersync/base/shape';
import { validateDocument } from '@hypersync/manifest';
import { inParallel, isStoreLocation, openStore } from '@hypersync/object-store';
import { readBucketLocation } from '../bucket/location.ts';
import { readBounded } from '../durable-files.ts';
import type { Workspace } from '../workspace.ts';

/** The reports that registries have stored. */
export interface Reports {
  readonly location: string;
  readonly reports: readonly StoredReport[];
  /** The names of the files that are not valid reports. */
  readonly damaged: readonly string[];
}

interface Source {
  list(prefix: string): Promise<readonly string[]>;
  read(name: string): Promise<Uint8Array | null>;
}

/**
 * Reads the reports whose file names start with `prefix`.
 * @param given Defaults to `HYPERSYNC_REPORTS`, then to `reports` below the tree's bucket or in the workspace.
 * @throws HS-1785 if the location cannot be read, or no registry has ever used it.
 */
export async function readReports(workspace: Workspace, given: string | undefined, prefix = ''): Promise<Reports> {
  const location = given || (workspace.env ?? process.env)['HYPERSYNC_REPORTS'] || defaultLocation(workspace);
  // The location is quoted in messages only after it has been validated, because a URL may contain a secret.
  const source = isStoreLocation(location) ? await bucketSource(workspace, location) : folderSource(resolve(location));
  const reports: StoredReport[] = [];
  const damaged: string[] = [];
  let isMarked: boolean;
  try {
    isMarked = (await source.read(REPORTS_MARKER)) !== null;
    const names = isMarked ? (await source.list(prefix)).filter(isReportName) : [];
    await inParallel(names, async (name) => {
      const report = await readReport(source, name);
      if (report === 'damaged') damaged.push(name);
      else if (report !== 'removed') reports.push(report);
    });
  } catch (cause) {
    const message = `Cannot read the reports in ${location}: ${(cause as Error).message}`;
    throw new HyperSyncError(codes.reportsUnreadable, message, { cause });
  }
  if (!isMarked) throw new HyperSyncError(codes.reportsUnreadable, `No registry stores reports in ${location}.`);
  return { location, reports, damaged: damaged.sort() };
}

function defaultLocation({ directory }: Workspace): string {
  const bucket = readBucketLocation(directory);
  return bucket === null ? join(directory, 'reports') : `${bucket.location}/reports`;
}

function folderSource(folder: string): Source {
  return {
    list: async (prefix) => (await readdir(folder)).filter((name) => name.startsWith(prefix)),
    read: async (name) => readBounded(join(folder, name), MAX_STORED_REPORT_BYTES),
  };
}

async function bucketSource({ directory, env = process.env }: Workspace, location: string): Promise<Source> {
  const recorded = readBucketLocation(directory);
  const endpoint = env['HYPERSYNC_STORE_ENDPOINT'] || recorded?.endpoint;
  const store = await openStore({ location, endpoint, region: env['AWS_REGION'] || recorded?.region, env });
  return {
    list: async (prefix) => (await store.list(prefix)).map(({ key }) => key),
    read: async (name) => (await store.get(name, MAX_STORED_REPORT_BYTES))?.bytes ?? null,
  };
}

async function readReport(source: Source, name: string): Promise<StoredReport | 'damaged' | 'removed'> {
  try {
    const bytes = await source.read(name);
    return bytes === null ? 'removed' : (parseStoredReport(bytes, name) ?? 'damaged');
  } catch (thrown) {
    const damage = [codes.limitExceeded, codes.malformedJson, codes.schemaViolation];
    if (isHyperSyncError(thrown) && damage.some((code) => code === thrown.code)) return 'damaged';
    throw thrown;
  }
}

/**
 * Parses a report, or returns null if its envelope is invalid. The registry has already validated the report, but the
 * publisher holds the keys and trusts the registry no more than it trusts hosts.
 */
function parseStoredReport(bytes: Uint8Array, name: string): StoredReport | null {
  const value: unknown = parseJson(bytes, { maxBytes: MAX_STORED_REPORT_BYTES, maxDepth: 5, source: name });
  const isStoredReport = record<StoredReport>({
    schemaVersion: (version) => version === 1,
    kind: oneOf('stored-report'),
    license: nullable(record({ customer: anyText, serial: anyText })),
    received: (time): time is string => anyText(time) && !Number.isNaN(Date.parse(time)),
    report: (report): report is HostReport => {
      validateDocument('host-report', report, name);
      return true;
    },
  });
  return isStoredReport(value) && reportName(value) === name ? value : null;
}

import type { IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { codes, HyperSyncError, parseJson, toUtf8, type Clock } from '@hypersync/base';
import { MAX_REPORT_BYTES, reportName, reportPrefix } from '@hypersync/base/host-report';
import type { HostReport, StoredReport } from '@hypersync/base/host-report';
import { validateDocument } from '@hypersync/manifest';
import type { StoreOptions } from '@hypersync/object-store';
import type { Identity } from '../authentication.ts';
import { RateLimits } from '../http/rate-limits.ts';
import { HostQuota } from './quota.ts';
import { openReportStorage } from './storage.ts';

/** Where the reports of hosts are stored. Each limit applies to every customer, and to all other hosts together. */
export interface ReportOptions {
  /** A folder outside the tree, or object storage. */
  readonly location: string | StoreOptions;
  /**
   * Reports per second, on each server. A minute's worth may arrive at once.
   * @default 10
   */
  readonly rate?: number;
  /**
   * The number of hosts whose reports are stored.
   * @default 10000
   */
  readonly maxHosts?: number;
}

/**
 * Checks and stores the report in a request's body.
 * @throws HS-1802, HS-1814, HS-1815, HS-1816 or HS-1830.
 */
export type ReportIntake = (request: IncomingMessage, identity: Identity) => Promise<void>;

/**
 * Opens the storage for reports, and returns the function that accepts them.
 * @param tree The folder that the server serves, if it serves one.
 */
export async function openReportIntake(
  options: ReportOptions,
  tree: string | null,
  clock: Clock,
): Promise<ReportIntake> {
  const storage = await openReportStorage(options.location, tree);
  const quota = new HostQuota(storage, clock, options.maxHosts ?? 10_000);
  const limits = new RateLimits({ perCustomer: options.rate ?? 10 });
  return async (request, identity) => {
    if (identity.kind === 'refused') throw new HyperSyncError(codes.licenseRejected, identity.reason);
    const license = identity.kind === 'licensed' ? { customer: identity.customer, serial: identity.serial } : null;
    const prefix = reportPrefix(license?.customer ?? null);
    limits.take(prefix);
    const report = await readReport(request);
    const received = new Date(clock.now()).toISOString();
    const stored: StoredReport = { schemaVersion: 1, kind: 'stored-report', license, received, report };
    const name = reportName(stored);
    try {
      await quota.reserve(prefix, name);
      await storage.write(name, toUtf8(JSON.stringify(stored)));
    } catch (cause) {
      if (cause instanceof HyperSyncError && cause.code === codes.reportQuotaExceeded) throw cause;
      const message = `Cannot store a report: ${(cause as Error).message}`;
      throw new HyperSyncError(codes.reportStorageFailed, message, { cause });
    }
  };
}

async function readReport(request: IncomingMessage): Promise<HostReport> {
  // Node.js reads no more than the announced length, and the server limits the time for it.
  const length = Number(request.headers['content-length']);
  const isJson = /^application\/json\b/i.test(request.headers['content-type'] ?? '');
  if (!isJson || !(length <= MAX_REPORT_BYTES)) {
    const message = `A report must be application/json, with a Content-Length of at most ${MAX_REPORT_BYTES}.`;
    throw new HyperSyncError(codes.reportRejected, message);
  }
  try {
    const value = parseJson(await buffer(request), { maxBytes: MAX_REPORT_BYTES, maxDepth: 4, source: 'The report' });
    validateDocument('host-report', value, 'The report');
    return value as unknown as HostReport;
  } catch (cause) {
    throw new HyperSyncError(codes.reportRejected, (cause as Error).message, { cause });
  }
}

import { codes, HyperSyncError, type Clock } from '@hypersync/base';
import { isReportName, SILENT_DAYS, type StoredReport } from '@hypersync/base/host-report';
import * as shape from '@hypersync/base/shape';
import { inParallel } from '@hypersync/object-store';
import type { ReportStorage } from './storage.ts';

/** Other servers add reports too, so a listing is trusted only for this long. */
const LISTING_MS = 60_000;
/** The shortest time between two searches for old reports. A search reads all reports of a customer, so it is rare. */
const SWEEP_MS = 3_600_000;
const DAY_MS = 86_400_000;

const hasReceivedTime = shape.record<Pick<StoredReport, 'received'>>({ received: shape.text });

interface Listing {
  readonly at: number;
  readonly names: Promise<Set<string>>;
}

/** Limits the number of hosts whose reports are stored, for each customer and for all hosts without a license. */
export class HostQuota {
  readonly #storage: ReportStorage;
  readonly #clock: Clock;
  readonly #maxHosts: number;
  /**
   * Both maps are keyed by the prefix of a customer's files. Only signed licenses add entries, which bounds their size.
   */
  readonly #listings = new Map<string, Listing>();
  readonly #sweptAt = new Map<string, number>();

  constructor(storage: ReportStorage, clock: Clock, maxHosts: number) {
    this.#storage = storage;
    this.#clock = clock;
    this.#maxHosts = maxHosts;
  }

  /**
   * Reserves room for a host's report. If the quota is used up, the reports of long-silent hosts are removed first.
   * @throws HS-1816 if the host is new and the quota is still used up.
   */
  async reserve(prefix: string, name: string): Promise<void> {
    const names = await this.#names(prefix);
    if (names.has(name)) return;
    if (names.size >= this.#maxHosts) await this.#removeSilentHosts(prefix, names);
    if (names.size < this.#maxHosts) return void names.add(name);
    const message = `The registry already stores the reports of ${this.#maxHosts} hosts for this sender.`;
    throw new HyperSyncError(codes.reportQuotaExceeded, message, { details: { retryAfter: SWEEP_MS / 1000 } });
  }

  #names(prefix: string): Promise<Set<string>> {
    const now = this.#clock.now();
    const known = this.#listings.get(prefix);
    if (known !== undefined && Math.abs(now - known.at) < LISTING_MS) return known.names;
    const names = this.#storage.list(prefix).then((all) => new Set(all.filter(isReportName)));
    this.#listings.set(prefix, { at: now, names });
    // The caller gets the rejection. The failed listing is forgotten, so that the next report tries again.
    names.catch(() => this.#listings.delete(prefix));
    return names;
  }

  async #removeSilentHosts(prefix: string, names: Set<string>): Promise<void> {
    const now = this.#clock.now();
    if (Math.abs(now - (this.#sweptAt.get(prefix) ?? -Infinity)) < SWEEP_MS) return;
    this.#sweptAt.set(prefix, now);
    await inParallel([...names], async (name) => {
      const bytes = await this.#storage.read(name);
      // A name without a file belongs to a report that is still being written.
      if (bytes === null || isReceivedAfter(bytes, now - SILENT_DAYS * DAY_MS)) return;
      await this.#storage.remove(name);
      names.delete(name);
    });
  }
}

/** Whether a stored report was received after a time. A damaged report gives false, so that it is removed. */
function isReceivedAfter(bytes: Uint8Array, time: number): boolean {
  const report = shape.decode(bytes, hasReceivedTime);
  return report !== null && Date.parse(report.received) > time;
}

import { codes, fromUtf8, HyperSyncError, type Clock } from '@hypersync/base';
import { isReportName, SILENT_DAYS, type StoredReport } from '@hypersync/base/host-report';
import { inParallel } from '@hypersync/object-store';
import type { ReportStorage } from './storage.ts';

/** Other servers add reports too, so a listing is trusted only for this long. */
const LISTING_MS = 60_000;
/** A search for old reports reads all of a customer's, so it is rare. */
const SWEEP_MS = 3_600_000;
const DAY_MS = 86_400_000;

interface Listing {
  readonly at: number;
  readonly names: Promise<Set<string>>;
}

/** Limits the number of hosts whose reports are stored, for each customer and for all hosts without a license. */
export class HostQuota {
  readonly #storage: ReportStorage;
  readonly #clock: Clock;
  readonly #maxHosts: number;
  /** Both are keyed by the prefix of a customer's files. Only signed licenses add entries. */
  readonly #listings = new Map<string, Listing>();
  readonly #sweptAt = new Map<string, number>();

  constructor(storage: ReportStorage, clock: Clock, maxHosts: number) {
    this.#storage = storage;
    this.#clock = clock;
    this.#maxHosts = maxHosts;
  }

  /**
   * Reserves a place for a host's report. If there is none, hosts that have long been silent give up theirs.
   * @throws HS-1816 if the host is new and all places are taken.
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
    names.catch(() => this.#listings.delete(prefix));
    return names;
  }

  async #removeSilentHosts(prefix: string, names: Set<string>): Promise<void> {
    const now = this.#clock.now();
    if (Math.abs(now - (this.#sweptAt.get(prefix) ?? -Infinity)) < SWEEP_MS) return;
    this.#sweptAt.set(prefix, now);
    await inParallel([...names], async (name) => {
      const bytes = await this.#storage.read(name);
      // A missing file is that of a report that is being written.
      if (bytes === null || receivedAt(bytes) > now - SILENT_DAYS * DAY_MS) return;
      await this.#storage.remove(name);
      names.delete(name);
    });
  }
}

/** A damaged report counts as the oldest. */
function receivedAt(bytes: Uint8Array): number {
  try {
    return Date.parse((JSON.parse(fromUtf8(bytes)) as StoredReport).received);
  } catch {
    return 0;
  }
}

import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { NodeId } from '@hypersync/interface';
import type { DiskSpace, Volume } from '../datadir/volume.ts';
import type { NodeEvent } from '../epoch/node-event.ts';

const MIB = 1024 * 1024;
/** A sync that takes longer than this makes all members probe their disks, so that they can compare them. */
export const NOTABLE_SYNC_MS = 500;
/** A sync that takes longer than this is counted and logged, as in etcd. */
const SLOW_SYNC_MS = 1000;
const SLOW_LOG_INTERVAL_MS = 60_000;
/** The time that a write may take for its size. It does not count as delay. */
const MS_PER_MIB = 250;
/** A delay is remembered until a sync has ended that began this much later. */
const MEMORY_MS = 3000;
const IDLE_PROBE_MS = 5000;
const SPACE_INTERVAL_MS = 10_000;
/**
 * Space is low when less than a tenth of the volume is free. This reserve is kept within the bounds below, and space is
 * enough again when a quarter more than the reserve is free.
 */
const MIN_RESERVE_BYTES = 64 * MIB;
const MAX_RESERVE_BYTES = 4096 * MIB;
const RECOVERY_FACTOR = 1.25;

// A probe that fails shows that the disk does not hang. The code that writes the real files reports the errors that
// matter.
const onProbeFailed = bestEffortErrorHandler('Probing the disk');

interface Sync {
  readonly began: number;
  readonly allowanceMs: number;
}

/** The delays and the free space of a node's disk. */
export interface DiskReport {
  /** The delay of the oldest unfinished sync. */
  readonly pendingMs: number;
  readonly slowSyncs: number;
  /** Null if it is not known. */
  readonly space: DiskSpace | null;
  readonly isSpaceLow: boolean;
}

interface DiskDeps {
  readonly self: NodeId;
  readonly volume: Volume;
  /** Returns the time of a `RunningClock`. */
  readonly now: () => number;
  readonly emit: (event: NodeEvent) => void;
}

/** Measures how long a node waits for its disk, and how much space is left. Nothing that it reports waits for I/O. */
export class DiskMonitor implements DiskReport {
  slowSyncs = 0;
  space: DiskSpace | null = null;
  isSpaceLow = false;
  readonly #deps: DiskDeps;
  readonly #pending = new Set<Sync>();
  readonly #stopObserving: () => void;
  #worst = { delayMs: 0, endedAt: 0 };
  #syncedAt = 0;
  #loggedAt = Number.NEGATIVE_INFINITY;
  #spaceDueAt = 0;
  /**
   * The check in progress. Only one runs at a time, because each check would occupy a thread of the pool for as long as
   * the disk hangs.
   */
  #check: Promise<void> | null = null;

  constructor(deps: DiskDeps) {
    this.#deps = deps;
    this.#stopObserving = deps.volume.observe((bytes) => this.#begin(bytes));
  }

  get pendingMs(): number {
    return this.#pending.values().reduce((longest, sync) => Math.max(longest, this.#delayOf(sync)), 0);
  }

  /** The longest delay among the syncs that have ended lately. */
  get recentMs(): number {
    return this.#worst.delayMs;
  }

  /** @param isPeerSlow Whether a peer needs a fresh measurement, to tell its own fault from a shared one. */
  tick(isPeerSlow: boolean): void {
    if (this.#check !== null) return;
    const now = this.#deps.now();
    const isInDoubt = isPeerSlow || this.#pending.size > 0 || this.recentMs >= NOTABLE_SYNC_MS;
    if (now >= this.#spaceDueAt) this.#startCheck(this.#measureSpace());
    else if (now - this.#syncedAt >= (isInDoubt ? NOTABLE_SYNC_MS : IDLE_PROBE_MS)) this.#startCheck(this.#probe());
  }

  async stop(): Promise<void> {
    this.#stopObserving();
    await this.#check;
    await this.#deps.volume.close().catch(onProbeFailed);
  }

  #startCheck(check: Promise<void>): void {
    this.#check = check.catch(onProbeFailed).finally(() => (this.#check = null));
  }

  #probe(): Promise<void> {
    const end = this.#begin(0);
    return this.#deps.volume.probe().finally(end);
  }

  async #measureSpace(): Promise<void> {
    const { self, volume, now, emit } = this.#deps;
    this.#spaceDueAt = now() + SPACE_INTERVAL_MS;
    // Asking for the free space can hang like a sync, so it counts as pending. Its answer does not show that writes
    // work.
    const question = { began: now(), allowanceMs: 0 };
    this.#pending.add(question);
    const space = await volume.space().finally(() => this.#pending.delete(question));
    // Some network file systems report no size.
    if (space.totalBytes === 0) return;

    this.space = space;
    const reserve = Math.min(Math.max(space.totalBytes / 10, MIN_RESERVE_BYTES), MAX_RESERVE_BYTES);
    const isLow = space.freeBytes < (this.isSpaceLow ? RECOVERY_FACTOR * reserve : reserve);
    if (isLow === this.isSpaceLow) return;
    this.isSpaceLow = isLow;
    emit({ type: 'disk-space', node: self, isLow, ...space });
  }

  #begin(bytes: number): () => void {
    const sync = { began: this.#deps.now(), allowanceMs: (MS_PER_MIB * bytes) / MIB };
    this.#pending.add(sync);
    return () => this.#end(sync);
  }

  #end(sync: Sync): void {
    const now = this.#deps.now();
    const delayMs = this.#delayOf(sync);
    this.#pending.delete(sync);
    this.#syncedAt = now;
    if (delayMs >= this.#worst.delayMs || sync.began - this.#worst.endedAt >= MEMORY_MS)
      this.#worst = { delayMs, endedAt: now };
    if (delayMs < SLOW_SYNC_MS) return;

    this.slowSyncs++;
    if (now - this.#loggedAt < SLOW_LOG_INTERVAL_MS) return;
    this.#loggedAt = now;
    this.#deps.emit({ type: 'slow-sync', node: this.#deps.self, ms: Math.round(now - sync.began) });
  }

  #delayOf({ began, allowanceMs }: Sync): number {
    return Math.max(0, this.#deps.now() - began - allowanceMs);
  }
}

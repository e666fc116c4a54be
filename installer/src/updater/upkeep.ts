/** @file What an updater does between upgrades: it fetches recalls, and corrects units that a crash has left behind. */
import { errorFrom } from '@hypersync/base';
import type { Context } from '../context.ts';
import { withRefreshedCatalog } from '../maintenance/refresh.ts';
import { upgradingUpdater } from './journal.ts';
import { ensureUnits, lackingUnits } from './units.ts';

const UNITS_INTERVAL_MS = 3000;
const RETRY_MS = 60_000;
/** A refresh that hangs must not keep the later ones from starting. */
const REFRESH_TIMEOUT_MS = 120_000;

interface ChoreOptions {
  readonly run: (signal: AbortSignal) => Promise<void>;
  readonly intervalMs: number;
  readonly warn: (problem: string) => void;
  readonly now: () => number;
}

/** Work that is repeated in the background, one run at a time. */
class Chore {
  readonly #options: ChoreOptions;
  #dueAt = -Infinity;
  #running: { readonly stop: AbortController; readonly ended: Promise<void> } | null = null;
  /** A problem that persists, as on a host without a network, is reported once. */
  #lastProblem: string | null = null;

  constructor(options: ChoreOptions) {
    this.#options = options;
  }

  startIfDue(): void {
    if (this.#running !== null || this.#options.now() < this.#dueAt) return;
    const stop = new AbortController();
    this.#running = { stop, ended: this.#runOnce(stop.signal).finally(() => (this.#running = null)) };
  }

  /** Asks the present run to end, and waits for that. A run that was cut short is due again at once. */
  async stop(): Promise<void> {
    this.#running?.stop.abort();
    await this.#running?.ended;
  }

  async #runOnce(signal: AbortSignal): Promise<void> {
    const { run, intervalMs, warn, now } = this.#options;
    try {
      await run(signal);
      this.#lastProblem = null;
      // The jitter keeps the hosts of a fleet from asking at the same moment.
      this.#dueAt = now() + intervalMs * (0.75 + 0.25 * Math.random());
    } catch (thrown) {
      if (signal.aborted) return;
      const { code, message } = errorFrom(thrown);
      if (code !== this.#lastProblem) warn(`${code}: ${message}`);
      this.#lastProblem = code;
      this.#dueAt = now() + RETRY_MS;
    }
  }
}

/** Runs the updater's periodic work while no upgrade is in progress. */
export class Upkeep {
  readonly #chores: readonly Chore[];
  #pauses = 0;

  /**
   * @param recallIntervalMs Zero turns the fetching of recalls off.
   * @param now Returns monotonic time, in ms.
   */
  constructor(context: Context, recallIntervalMs: number, now: () => number) {
    const warning = (what: string) => (problem: string) =>
      context.report.progress({
        event: 'warning',
        message: `The updater could not ${what}, and will try again. ${problem}`,
      });
    const units = new Chore({
      run: () => correctUnits(context),
      intervalMs: UNITS_INTERVAL_MS,
      warn: warning('update the units'),
      now,
    });
    const recalls = new Chore({
      run: (signal) => fetchRecalls(context, signal),
      intervalMs: recallIntervalMs,
      warn: warning('fetch recalls'),
      now,
    });
    this.#chores = recallIntervalMs === 0 ? [units] : [units, recalls];
  }

  /** Whether `pausedFor` is running something. */
  get isPaused(): boolean {
    return this.#pauses > 0;
  }

  /** Starts the work that is due, without waiting for it. Call it only while no upgrade is in progress. */
  startDue(): void {
    if (!this.isPaused) for (const chore of this.#chores) chore.startIfDue();
  }

  /**
   * Stops the upkeep, runs `body` and then allows the upkeep again. Both write the trust metadata, and a slow registry
   * must not delay an upgrade.
   */
  async pausedFor<T>(body: () => Promise<T>): Promise<T> {
    this.#pauses++;
    try {
      await this.stop();
      return await body();
    } finally {
      this.#pauses--;
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#chores.map((chore) => chore.stop()));
  }
}

async function correctUnits(context: Context): Promise<void> {
  // The updater of another node may have installed the units of a generation that it is about to activate.
  if (upgradingUpdater(context) !== null || lackingUnits(context) === null) return;
  // A command installs the units when it ends. Queueing behind it would take the lock from the operator's next one.
  if (!context.store.isLocked()) await ensureUnits(context);
}

/** Stores the vendor's newest metadata in the installation, where running nodes look for recalls. */
async function fetchRecalls(context: Context, signal: AbortSignal): Promise<void> {
  const interrupted = AbortSignal.any([signal, AbortSignal.timeout(REFRESH_TIMEOUT_MS)]);
  const environment = { ...context.environment, interrupted };
  const report = { ...context.report, progress: () => {} };
  await withRefreshedCatalog({ ...context, environment, report }, async () => {});
}

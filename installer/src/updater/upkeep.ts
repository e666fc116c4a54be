/**
 * @file What an updater does between upgrades: it fetches recalls, adopts a renewed license, removes old
 * generations, and corrects units that a crash has left behind.
 */
import { errorFrom } from '@hypersync/base';
import type { NodeState } from '@hypersync/base/updater';
import type { Context } from '../context.ts';
import { pruneWhenIdle } from '../desired/prune.ts';
import {
  adoptLicense,
  describeWaiting,
  fetchSuccessors,
  followSaved,
  judgeLicenses,
  readSignedFacts,
} from '../maintenance/renewal.ts';
import { hasConsentFile } from '../reports/consent-file.ts';
import { watchCommand } from '../reports/watch.ts';
import { describeReplacement } from '../sources/successors.ts';
import { upgradingUpdater } from './journal.ts';
import { ensureUnits, lackingUnits } from './units.ts';

const UNITS_INTERVAL_MS = 3000;
const PRUNE_INTERVAL_MS = 10_000;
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

  makeDue(): void {
    this.#dueAt = -Infinity;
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
  readonly #saving: Chore;
  #wanted: NodeState['license'];
  #pauses = 0;
  #pending: Pending | null = null;
  readonly #context: Context;

  /**
   * @param recallIntervalMs Zero turns the fetching of recalls and renewals off.
   * @param now Returns monotonic time, in ms.
   */
  constructor(context: Context, recallIntervalMs: number, now: () => number) {
    this.#context = context;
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
      run: (signal) => this.#refresh(signal),
      intervalMs: recallIntervalMs,
      warn: warning('fetch recalls or renew the license'),
      now,
    });
    const pruning = new Chore({
      run: () => pruneWhenIdle(context),
      intervalMs: PRUNE_INTERVAL_MS,
      warn: warning('remove old generations'),
      now,
    });
    this.#saving = new Chore({
      run: () => this.#saveWanted(),
      intervalMs: 0,
      warn: warning("save the cluster's license"),
      now,
    });
    this.#chores = [units, pruning, this.#saving, ...(recallIntervalMs === 0 ? [] : [recalls])];
  }

  /** Receives the license that the node wants saved, or undefined if the installation has the cluster's. */
  wantLicense(license: NodeState['license']): void {
    if (license?.token !== this.#wanted?.token) this.#saving.makeDue();
    this.#wanted = license;
  }

  /** Makes all work due, as after an upgrade, with which a successor for another tier may have become usable. */
  makeDue(): void {
    for (const chore of this.#chores) chore.makeDue();
  }

  /** The token of the saved license's started successor, if the installed tier or a node cannot run with it. */
  get pendingSuccessor(): string | null {
    const pending = this.#pending;
    return pending !== null && pending.saved === this.#context.store.readLicense() ? pending.token : null;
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

  /** Stores the vendor's newest metadata, where running nodes look for recalls, and adopts the license's successor. */
  async #refresh(signal: AbortSignal): Promise<void> {
    const context = this.#context;
    const interrupted = AbortSignal.any([signal, AbortSignal.timeout(REFRESH_TIMEOUT_MS)]);
    const environment = { ...context.environment, interrupted };
    const quiet = { ...context, environment, report: { ...context.report, progress: () => {} } };
    try {
      await fetchSuccessors(quiet);
    } finally {
      // A successor that was fetched ahead of time starts even if the source is out of reach by then.
      if (!signal.aborted) await this.#adoptSuccessor();
    }
  }

  async #saveWanted(): Promise<void> {
    const [context, wanted] = [this.#context, this.#wanted];
    // Queueing behind a command would take the lock from the operator's next one.
    if (wanted === undefined || context.store.isLocked() || upgradingUpdater(context) !== null) return;
    await saveAndReport(context, wanted, "The cluster's license is saved.");
    if (this.#wanted === wanted) this.#wanted = undefined;
  }

  async #adoptSuccessor(): Promise<void> {
    const context = this.#context;
    if (context.store.readLicense() === null || upgradingUpdater(context) !== null) return;
    const known = await readSignedFacts(context);
    const line = await followSaved(context, known);
    if (line === null) {
      this.#pending = null;
      return;
    }
    const [saved, ...successors] = line;
    const { usable, refused } = await judgeLicenses(context, successors, known);
    if (usable !== null) {
      const note = `${describeReplacement(saved.license, usable.license)} It is saved.`;
      await saveAndReport(context, { token: usable.token, replaces: saved.license.serial }, note);
    }
    const kept = usable ?? saved;
    const before = this.#pending;
    this.#pending = refused && { saved: kept.token, token: refused.token };
    const problem = describeWaiting(context, kept.license, { usable: null, refused })?.problem;
    if (problem !== undefined && refused?.token !== before?.token)
      context.report.progress({ event: 'warning', message: `${problem.message} ${problem.hint}` });
  }
}

/** A successor that was not adopted, and the token that was saved then. */
interface Pending {
  readonly saved: string;
  readonly token: string;
}

async function saveAndReport(
  context: Context,
  { token, replaces }: NonNullable<NodeState['license']>,
  note: string,
): Promise<void> {
  // The vendor learns which license a host runs from the report, if the operator has opted in.
  const finishWatch = hasConsentFile(context) ? watchCommand(context, false) : null;
  if ((await adoptLicense(context, token, { replaces })) !== 'saved') return;
  context.report.progress({ event: 'note', message: note });
  await finishWatch?.(null, null);
}

async function correctUnits(context: Context): Promise<void> {
  // The updater of another node may have installed the units of a generation that it is about to activate.
  if (upgradingUpdater(context) !== null || lackingUnits(context) === null) return;
  // A command installs the units when it ends. Queueing behind it would take the lock from the operator's next one.
  if (!context.store.isLocked()) await ensureUnits(context);
}

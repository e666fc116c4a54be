/**
 * @file Runs a command as a service of systemd. A service reports its state, and waits for what is not there yet during
 * a boot, such as a mount or an address.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { codes, errorFrom, formatSize, HyperSyncError } from '@hypersync/base';
import { bytesRead } from '@hypersync/base/platform';
import type { Context } from '../context.ts';
import { awaitedAfter, pathsOf, type Awaited } from './faults.ts';
import { MountWatch } from './mounts.ts';
import { SystemdNotifier, type Notifier } from './notifier.ts';
import { ServiceState } from './service-state.ts';

/** Writes a line to the service's log. */
export type ServiceLog = (level: 'info' | 'error', event: string, message: string) => void;

/** The pace of a service that waits, in ms. */
export interface Pace {
  /** The time between two checks. */
  readonly retryMs: number;
  /** How long a wait holds up `systemctl start` and the boot. */
  readonly graceMs: number;
  /** The time between two lines of progress. */
  readonly progressMs: number;
  /** The time after which the log repeats what the service waits for. */
  readonly reminderMs: number;
  /** The longest wait for a path in one process, whose sandbox may hide a change of the host's mounts. */
  readonly sandboxMs: number;
  /** The pause after a start that has failed. It keeps the starts below the limit of a unit that has one. */
  readonly pauseMs: number;
}

const PACE: Pace = {
  retryMs: 1000,
  graceMs: 5000,
  progressMs: 30_000,
  reminderMs: 600_000,
  sandboxMs: 120_000,
  pauseMs: 30_000,
};

/** A slow check is followed by a pause this many times as long, so that it takes at most a fifth of the time. */
const PAUSE_PER_CHECK = 4;
/** The longest pause between two checks, as a multiple of `retryMs`. */
const MAX_PAUSE_RETRIES = 10;

/** The waits that a change of the mounts can end. */
const ON_A_PATH: ReadonlySet<Awaited> = new Set(['a file', 'a mount', 'a resource']);

/** The outcome of one check during a wait. */
type Attempt<T> =
  | { readonly kind: 'passed'; readonly result: T }
  | { readonly kind: 'failed'; readonly fault: TransientFault; readonly tookMs: number };

/** A failure that can pass by itself. */
interface TransientFault {
  readonly awaited: Awaited;
  readonly error: HyperSyncError;
}

/** What tests replace. */
export interface ServiceOptions {
  readonly notifier?: Notifier;
  readonly pace?: Pace;
}

/**
 * Runs a long-lived command. Without systemd, the service does nothing, and each error ends the command at once.
 * An interrupted wait returns 0.
 */
export async function runService(
  context: Context,
  log: ServiceLog,
  body: (service: Service) => Promise<number>,
  options: ServiceOptions = {},
): Promise<number> {
  await using service = new Service(context, log, options);
  try {
    return await body(service);
  } catch (thrown) {
    return await service.conclude(thrown);
  }
}

/** Reports the state of a long-lived command to systemd and to the log. */
export class Service implements AsyncDisposable {
  /** Whether systemd has started this very process, and starts it again when it fails. */
  readonly isManaged: boolean;
  /** The command may replace the log once the configuration is known. */
  log: ServiceLog;
  readonly #signal: AbortSignal;
  readonly #state: ServiceState | null;
  readonly #pace: Pace;
  readonly #systemRoot: string | undefined;
  #progress: NodeJS.Timeout | undefined;
  #loggedWait: { readonly text: string; readonly at: number } | null = null;
  #hasRun = false;
  #hasFailed = false;

  constructor({ environment }: Context, log: ServiceLog, { notifier, pace = PACE }: ServiceOptions) {
    const { env, interrupted } = environment;
    const hasManager = Boolean(env['NOTIFY_SOCKET']);
    // A script that runs as a service passes its variables on.
    this.isManaged = hasManager && (env['SYSTEMD_EXEC_PID'] ?? `${process.pid}`) === `${process.pid}`;
    this.log = log;
    this.#signal = interrupted;
    this.#pace = pace;
    this.#systemRoot = environment.systemRoot;
    this.#state = hasManager ? new ServiceState(notifier ?? new SystemdNotifier(env), env) : null;
  }

  /** Reports a step of the start, such as "loading the data", and its progress for as long as it lasts. */
  starting(step: string): void {
    if (this.#state === null) return;
    const since = { at: performance.now(), bytes: bytesRead() };
    const describe = (): string => {
      const seconds = Math.round((performance.now() - since.at) / 1000);
      return `Starting: ${step} (${seconds} s, ${formatSize(bytesRead() - since.bytes)} read)`;
    };
    this.#enter('starting', describe);
    const report = (): void => this.log('info', 'service.starting', `${describe()}.`);
    this.#progress = setInterval(report, this.#pace.progressMs).unref();
  }

  /** Reports a wait for another host or for an operator, which must not hold up the boot. */
  waiting(text: string): void {
    this.#enter('starting', () => text);
    this.#state?.release();
  }

  /** Reports that the start is complete. `describe` is called regularly for the status line. */
  running(describe: () => string): void {
    this.#hasRun = true;
    this.#enter('running', describe);
  }

  /** Reports that the service is shutting down. */
  stopping(text: string): void {
    this.#enter('stopping', () => text);
  }

  /**
   * Repeats a check for as long as it fails with a fault that can pass. A failed check must leave nothing open.
   * @throws HS-2920 if a new process has to go on with the wait.
   */
  async waitFor<T>(check: () => T | Promise<T>): Promise<T> {
    if (!this.isManaged) return check();
    const since = performance.now();
    const mounts = new MountWatch(this.#systemRoot);
    for (let hasWaited = false; ; hasWaited = true) {
      const attempt = await attemptCheck(check);
      if (attempt.kind === 'passed') {
        if (hasWaited) this.#logResumption();
        return attempt.result;
      }
      const waitedMs = performance.now() - since;
      this.#reportWait(attempt.fault);
      if (waitedMs >= this.#pace.graceMs) this.#state?.release();
      await this.#pauseAfter(attempt.tookMs);
      this.#requireCurrentMounts(attempt.fault, mounts, waitedMs);
    }
  }

  /** Returns the exit code of a command that has thrown, or throws the error that it ends with. */
  async conclude(thrown: unknown): Promise<number> {
    const error = errorFrom(thrown);
    const isStarting = this.isManaged && !this.#hasRun;
    if (isStarting && this.#signal.aborted && (thrown as Error | null)?.name === 'AbortError') return 0;
    if (error.code === codes.serviceRetries) throw error;

    const awaited = isStarting ? awaitedAfter(error) : null;
    if (awaited === null) {
      this.#hasFailed = true;
      this.#enter('failed', () => `Failed with ${error.code}: ${error.message}`);
      throw thrown;
    }
    // The start itself is not repeated in this process, because it may have left something open.
    this.#reportWait({ awaited, error });
    this.#state?.release();
    // The delay fails only if the service is stopped, which the next line handles.
    await Promise.allSettled([delay(this.#pace.pauseMs, undefined, { signal: this.#signal })]);
    if (this.#signal.aborted) return 0;
    throw retryError(waitingText({ awaited, error }), error);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#progress);
    // systemd goes on showing the last line.
    if (this.#signal.aborted && !this.#hasFailed) this.stopping('Stopped');
    await this.#state?.close();
  }

  #enter(...change: Parameters<ServiceState['enter']>): void {
    clearInterval(this.#progress);
    this.#state?.enter(...change);
  }

  /** Shows a wait in the status line. The log gets the same text only once in `reminderMs`. */
  #reportWait(fault: TransientFault): void {
    const text = waitingText(fault);
    const now = performance.now();
    const last = this.#loggedWait;
    if (last?.text !== text || now - last.at >= this.#pace.reminderMs) {
      this.log(
        'error',
        'service.waiting',
        `${text} The service keeps trying. If this does not pass: ${fault.error.hint}`,
      );
      this.#loggedWait = { text, at: now };
    }
    this.#enter('starting', () => text);
  }

  #logResumption(): void {
    this.#loggedWait = null;
    this.log('info', 'service.resumed', 'The wait is over, and the start goes on.');
  }

  #pauseAfter(checkMs: number): Promise<void> {
    const { retryMs } = this.#pace;
    const pauseMs = Math.min(PAUSE_PER_CHECK * checkMs, MAX_PAUSE_RETRIES * retryMs);
    return delay(Math.max(retryMs, pauseMs), undefined, { signal: this.#signal });
  }

  /**
   * Ends a wait for a path if this process may never see the path, because systemd sets up the unit's sandbox from the
   * mounts at the start of the process. Unrelated mounts are ignored, because containers change those all the time.
   * @throws HS-2920, after which systemd starts a new process.
   */
  #requireCurrentMounts(fault: TransientFault, mounts: MountWatch, waitedMs: number): void {
    if (!ON_A_PATH.has(fault.awaited)) return;
    const point = mounts.changeAbove(pathsOf(fault.error));
    if (point !== null) throw retryError(`The mount ${point} has changed.`, fault.error);
    if (waitedMs >= this.#pace.sandboxMs) throw retryError(waitingText(fault), fault.error);
  }
}

/** Runs a check once. It throws the check's error if waiting would not help. */
async function attemptCheck<T>(check: () => T | Promise<T>): Promise<Attempt<T>> {
  const began = performance.now();
  try {
    return { kind: 'passed', result: await check() };
  } catch (thrown) {
    const error = errorFrom(thrown);
    const awaited = awaitedAfter(error);
    if (awaited === null) throw error;
    return { kind: 'failed', fault: { awaited, error }, tookMs: performance.now() - began };
  }
}

function waitingText({ awaited, error }: TransientFault): string {
  return `Waiting for ${awaited} (${error.code}): ${error.message}`;
}

function retryError(message: string, cause: HyperSyncError): HyperSyncError {
  return new HyperSyncError(codes.serviceRetries, message, { cause });
}

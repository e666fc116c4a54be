/** @file What a process does because it is a service of systemd: it reports its state, and waits out a bad boot. */
import { setTimeout as delay } from 'node:timers/promises';
import { codes, errorFrom, formatSize, HyperSyncError } from '@hypersync/base';
import { bytesRead } from '@hypersync/base/platform';
import type { Context } from '../context.ts';
import { awaitedAfter, type Awaited } from './faults.ts';
import { mountPoints } from './mounts.ts';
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
  /** The pause after a start that has failed. The unit of release 0.3.0 gives up after 10 starts in 300 s. */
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

const ON_A_PATH: ReadonlySet<Awaited> = new Set(['a file', 'a mount', 'a resource']);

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

export class Service implements AsyncDisposable {
  /** Whether systemd has started this very process, and starts it again when it fails. */
  readonly isManaged: boolean;
  /** May be replaced once the configuration is known. */
  log: ServiceLog;
  readonly #signal: AbortSignal;
  readonly #state: ServiceState | null;
  readonly #pace: Pace;
  readonly #systemRoot: string | undefined;
  #progress: NodeJS.Timeout | undefined;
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

  running(describe: () => string): void {
    this.#hasRun = true;
    this.#enter('running', describe);
  }

  stopping(text: string): void {
    this.#enter('stopping', () => text);
  }

  /**
   * Repeats a check for as long as it fails with a fault that can pass. A failed check must leave nothing open.
   * @throws HS-2920 if a new process has to go on with the wait.
   */
  async waitFor<T>(check: () => T | Promise<T>): Promise<T> {
    if (!this.isManaged) return check();
    const { retryMs, graceMs, reminderMs, sandboxMs } = this.#pace;
    const since = performance.now();
    const mounts = mountPoints(this.#systemRoot);
    let logged = { text: '', at: since };
    for (;;) {
      const began = performance.now();
      let error: HyperSyncError;
      try {
        const result = await check();
        if (logged.text !== '') this.log('info', 'service.resumed', 'The wait is over, and the start goes on.');
        return result;
      } catch (thrown) {
        error = errorFrom(thrown);
      }
      const awaited = awaitedAfter(error);
      if (awaited === null) throw error;

      const now = performance.now();
      const text = waitingText(awaited, error);
      if (text !== logged.text || now - logged.at >= reminderMs) {
        this.#logWait(text, error);
        logged = { text, at: now };
      }
      this.#enter('starting', () => text);
      if (now - since >= graceMs) this.#state?.release();

      // An expensive check gets at most a fifth of the time.
      await delay(Math.max(retryMs, Math.min(4 * (now - began), 10 * retryMs)), undefined, { signal: this.#signal });
      if (!ON_A_PATH.has(awaited)) continue;
      // Other mounts change all the time on a host with containers.
      const current = mountPoints(this.#systemRoot);
      const changed = [...mounts, ...current].filter((one) => mounts.has(one) !== current.has(one));
      const point = changed.find((one) => error.message.includes(one));
      if (point !== undefined) throw retryError(`The mount ${point} has changed.`, error);
      if (now - since >= sandboxMs) throw retryError(text, error);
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
    const text = waitingText(awaited, error);
    this.#logWait(text, error);
    this.waiting(text);
    await Promise.allSettled([delay(this.#pace.pauseMs, undefined, { signal: this.#signal })]);
    if (this.#signal.aborted) return 0;
    throw retryError(text, error);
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

  #logWait(text: string, { hint }: HyperSyncError): void {
    this.log('error', 'service.waiting', `${text} The service keeps trying. If this does not pass: ${hint}`);
  }
}

function waitingText(awaited: Awaited, { code, message }: HyperSyncError): string {
  return `Waiting for ${awaited} (${code}): ${message}`;
}

function retryError(message: string, cause: HyperSyncError): HyperSyncError {
  return new HyperSyncError(codes.serviceRetries, message, { cause });
}

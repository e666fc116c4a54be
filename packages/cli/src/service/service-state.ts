import type { Environment } from '../environment.ts';
import type { Notifier } from './notifier.ts';

type Phase = 'starting' | 'running' | 'stopping' | 'failed';

const TICK_MS = 1000;
const HEARTBEAT_MS = 10_000;
/** How long the event loop may stand still. Opening a large state can block it for longer than serving does. */
const PATIENCE_MS = { starting: 300_000, running: 60_000 } as const;

/**
 * Keeps systemd informed of a service. The heartbeats come from the event loop, so a process that is slow or waits for
 * its disk or its peers goes on sending them, and one that hangs does not.
 *
 * The process arms the watchdog itself, so the unit needs no `WatchdogSec`.
 */
export class ServiceState {
  readonly #notifier: Notifier;
  /**
   * False below a script, which is not to be killed when this process ends. Also false before systemd 248, which does
   * not name the main process. Versions before 246 lose heartbeats, and would kill a healthy node.
   */
  readonly #mayArm: boolean;
  /** The operator's `WatchdogSec`; null if there is none. */
  readonly #watchdogMs: number | null;
  readonly #timer = setInterval(() => this.#report(), TICK_MS).unref();
  #phase: Phase = 'starting';
  #describe = (): string => 'Starting';
  #isReady = false;
  #last = { text: '', at: 0 };

  constructor(notifier: Notifier, env: Environment['env']) {
    this.#notifier = notifier;
    this.#mayArm = env['SYSTEMD_EXEC_PID'] === `${process.pid}`;
    this.#watchdogMs = Number(env['WATCHDOG_USEC']) / 1000 || null;
  }

  /** Enters a phase. `describe` is asked every second for the line of `systemctl status`. */
  enter(phase: Phase, describe: () => string): void {
    this.#phase = phase;
    this.#describe = describe;
    if (phase === 'running') this.#isReady = true;
    this.#report();
  }

  /** Lets `systemctl start` and the boot go on, although the service still waits for something. */
  release(): void {
    this.#isReady = true;
    this.#report();
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#notifier.close();
  }

  #report(): void {
    const notice = { fields: this.#fields(), status: this.#describe() };
    const text = JSON.stringify(notice);
    const now = performance.now();
    // The operator's start timeout is not known, so a start sends a heartbeat at every tick.
    const interval = this.#isReady ? Math.min(HEARTBEAT_MS, (this.#watchdogMs ?? Infinity) / 4) : 0;
    if (text === this.#last.text && now - this.#last.at < interval) return;
    this.#last = { text, at: now };
    this.#notifier.send(notice);
  }

  #fields(): readonly string[] {
    const phase = this.#phase;
    if (phase === 'failed') return [];
    if (phase === 'stopping') return ['STOPPING=1'];
    const patience = 1000 * PATIENCE_MS[phase];
    if (!this.#isReady) return [`EXTEND_TIMEOUT_USEC=${patience}`];
    const arms = this.#mayArm && this.#watchdogMs === null;
    return ['READY=1', 'WATCHDOG=1', ...(arms ? [`WATCHDOG_USEC=${patience}`] : [])];
  }
}

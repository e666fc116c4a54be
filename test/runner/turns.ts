/**
 * @file Decides when a test file may start. All runs that share one log file take turns, in the order of arrival. At
 * most one real cluster runs for each core, and files without a cluster use the CPU time that the clusters leave.
 */
import { randomUUID } from 'node:crypto';
import { appendFileSync, readFileSync, statSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 100;
const IDLE_WINDOW_MS = 1000;
/** With this many cores idle, one more file starts. */
const SPARE_CORES = 0.3;

/** A file that is running or waiting. */
export interface Ticket {
  readonly id: string;
  /** The process that runs the file. Its tickets expire with it. */
  readonly pid: number;
  readonly hasCluster: boolean;
}

/** Whether the file with this ticket may start. `tickets` includes it, and is in the order of arrival. */
export function mayStart(own: Ticket, tickets: readonly Ticket[], cores: number, hasSpareTime: boolean): boolean {
  const place = tickets.filter(({ hasCluster }) => hasCluster === own.hasCluster).findIndex(({ id }) => id === own.id);
  if (own.hasCluster) return place < cores;
  const clusters = Math.min(cores, tickets.filter(({ hasCluster }) => hasCluster).length);
  // Most files wait now and then, so it takes one more file than there are cores to keep them busy.
  return place < cores + 1 - clusters + (hasSpareTime ? 1 : 0);
}

/** The turns of one process. Appends to the log are atomic, so every process reads the same order. */
export class Turns {
  readonly #log: string;
  readonly #cores: number;
  readonly #open = new Map<string, Ticket>();
  #bytesRead = 0;
  #idle = { at: performance.now(), totalMs: idleMs(), cores: 0 };

  constructor(log: string, cores = availableParallelism()) {
    this.#log = log;
    this.#cores = cores;
  }

  /** Resolves when a file may start. The turn lasts until the signal aborts, which also ends the wait. */
  async take(hasCluster: boolean, signal: AbortSignal): Promise<void> {
    const own: Ticket = { id: randomUUID(), pid: process.pid, hasCluster };
    appendFileSync(this.#log, `+ ${own.id} ${own.pid} ${hasCluster}\n`);
    signal.addEventListener('abort', () => appendFileSync(this.#log, `- ${own.id}\n`), { once: true });
    while (!signal.aborted && !mayStart(own, this.#tickets(), this.#cores, this.#hasSpareTime())) await sleep(POLL_MS);
  }

  #tickets(): readonly Ticket[] {
    if (statSync(this.#log).size > this.#bytesRead) this.#readNewLines();
    return [...this.#open.values()].filter(({ pid }) => isRunning(pid));
  }

  #readNewLines(): void {
    const log = readFileSync(this.#log);
    const end = log.lastIndexOf('\n') + 1;
    for (const line of log.toString('latin1', this.#bytesRead, end).split('\n')) {
      const [sign, id = '', pid, hasCluster] = line.split(' ');
      if (sign === '+') this.#open.set(id, { id, pid: Number(pid), hasCluster: hasCluster === 'true' });
      else this.#open.delete(id);
    }
    this.#bytesRead = end;
  }

  #hasSpareTime(): boolean {
    const at = performance.now();
    if (at - this.#idle.at >= IDLE_WINDOW_MS) {
      const totalMs = idleMs();
      this.#idle = { at, totalMs, cores: (totalMs - this.#idle.totalMs) / (at - this.#idle.at) };
    }
    return this.#idle.cores >= SPARE_CORES;
  }
}

function idleMs(): number {
  return cpus().reduce((total, { times }) => total + times.idle, 0);
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (thrown) {
    return (thrown as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}

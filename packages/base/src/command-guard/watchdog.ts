/** @file The code of the watchdog process, which generate-supervisor.ts joins with its imports into one string. */
import { spawn } from 'node:child_process';
import { Socket } from 'node:net';
import { deadlineIn, hasPassed, NEVER, type Deadline } from './deadline.ts';
import { errorCode } from './error-code.ts';
import type { Outcome, Reply, Request, StartRequest, StopReason } from './messages.ts';
import { sendSignal } from './process-table.ts';
import { ProcessTree } from './process-tree.ts';

const CHECK_MS = 20;
/** How long the processes that a command leaves behind have to end by themselves, as a `tee` of its output does. */
const LEFTOVER_MS = 100;
const SESSION_VALID_MS = 2000;

export function runWatchdog(): void {
  // A service manager signals all processes of a unit at once. The holder decides what that means for the command.
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2']) process.on(signal, () => {});
  let watchdog: Watchdog | undefined;
  process.on('message', (request: Request) => {
    if (request.type === 'start') watchdog = new Watchdog(request);
    watchdog?.handle(request);
  });
  process.on('disconnect', () => watchdog?.kill('supervisor-died'));
}

/** With a callback, a message to a holder that has died is dropped without an error. */
function reply(message: Reply, onSent: () => void = () => {}): void {
  process.send?.(message, onSent);
}

class Watchdog {
  readonly #sentinel: Socket | undefined;
  #tree: ProcessTree;
  #lease: Deadline;
  /** When SIGKILL follows. It is set when SIGTERM is sent. */
  #grace: Deadline | undefined;
  /** The command's PID while it runs, which is also the ID of its process group and its session. */
  #pid: number | undefined;
  /** The first event that ends the command decides the outcome. */
  #outcome: Outcome | undefined;
  #isFinishing = false;

  constructor({ marker, deadline, sentinelFd }: StartRequest) {
    this.#tree = new ProcessTree(marker);
    this.#lease = deadline;
    this.#sentinel = sentinelFd === undefined ? undefined : new Socket({ fd: sentinelFd }).resume();
    for (const event of ['error', 'close']) this.#sentinel?.on(event, () => this.kill('supervisor-died'));
  }

  handle(request: Request): void {
    switch (request.type) {
      case 'start':
        return this.#start(request);
      case 'extend':
        this.#lease = request.deadline;
        return this.#confirmRunning();
      case 'signal':
        if (this.#pid !== undefined) sendSignal(-this.#pid, request.signal);
        return;
      case 'stop':
        this.#outcome ??= { type: 'stopped', reason: 'requested' };
        return this.#terminate(request.deadline);
    }
  }

  kill(reason: StopReason): void {
    void this.#finish(this.#outcome ?? { type: 'stopped', reason });
  }

  #start({ argv: [file = '', ...args], cwd, env, marker, graceMs }: StartRequest): void {
    if (hasPassed(this.#lease)) return this.kill('deadline');
    const fail = (error: unknown): void => void this.#finish({ type: 'failed', code: errorCode(error) });
    try {
      const child = spawn(file, args, { cwd, env, detached: true, stdio: 'inherit' });
      this.#pid = child.pid;
      child.once('error', fail);
      child.once('exit', (exitCode, signal) => {
        this.#pid = undefined;
        if (!hasPassed(this.#lease)) this.#outcome ??= { type: 'exited', exitCode, signal };
        this.#check();
        setTimeout(() => this.#terminate(deadlineIn(graceMs)), LEFTOVER_MS);
      });
    } catch (error) {
      return fail(error);
    }
    this.#tree = new ProcessTree(marker, this.#pid);
    this.#confirmRunning();
    setInterval(() => this.#check(), CHECK_MS);
  }

  #confirmRunning(): void {
    if (this.#pid === undefined) return;
    reply({ type: 'running', session: this.#pid, validUntil: deadlineIn(SESSION_VALID_MS) });
  }

  #terminate(deadline: Deadline): void {
    if (this.#grace !== undefined || this.#isFinishing) return;
    this.#grace = deadline;
    this.#tree.terminate();
  }

  #check(): void {
    if (this.#isFinishing) return;
    if (hasPassed(this.#lease) || hasPassed(this.#grace ?? NEVER)) return this.kill('deadline');
    if (this.#pid === undefined && this.#outcome !== undefined && this.#tree.isEmpty())
      void this.#finish(this.#outcome);
  }

  async #finish(outcome: Outcome): Promise<void> {
    if (this.#isFinishing) return;
    this.#isFinishing = true;
    await this.#tree.kill((pids) => reply({ type: 'lingering', pids }));
    this.#sentinel?.write('done\n');
    reply(outcome, () => process.exit());
  }
}

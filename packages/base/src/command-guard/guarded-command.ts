import { spawn, type ChildProcess } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import type { Containment } from './containment.ts';
import { deadlineIn, hasPassed, NEVER, now } from './deadline.ts';
import { errorCode } from './error-code.ts';
import { withLockLimit } from './host-tools.ts';
import type { Outcome, Reply, Request, Running, StopReason } from './messages.ts';
import { withParentDeathSignal } from './parent-death.ts';
import { markerVariable, readProcess, sendSignal, type Marker } from './process-table.ts';
import { ProcessTree } from './process-tree.ts';
import { interpreter } from '../platform/processes.ts';
import { LOADER, watchdogProgram } from './programs.ts';
import { Sentinel } from './sentinel.ts';

export interface GuardOptions {
  readonly containment: Containment;
  readonly cwd?: string | undefined;
  readonly env: Readonly<NodeJS.ProcessEnv>;
  /** @default 'ignore' */
  readonly stdin?: 'ignore' | 'inherit';
  /** Receives the output. Without it, the command inherits the stdout and stderr of this process. */
  readonly onOutput?: ((stream: 'stdout' | 'stderr', chunk: Buffer) => void) | undefined;
  /** Returns how much longer the command may run, in ms. After `stop()`, 0 leaves the previous deadline in force. */
  readonly remainingMs: () => number;
  /** The time between SIGTERM and SIGKILL, in ms. The deadline cuts it short. */
  readonly graceMs: number;
  /** Called if processes outlast SIGKILL. The guard keeps waiting for them. */
  readonly onLingering?: (pids: readonly number[]) => void;
}

const EXTEND_MS = 100;
/** After this many extensions without an answer, the watchdog is assumed to be paused. */
const MAX_UNANSWERED = 5;
/** How long to wait for the end of the output, which the command may have passed to another service. */
const OUTPUT_WAIT_MS = 1000;
const SENTINEL_FD = 4;

/** A command that runs without a shell, in its own session, for as long as its deadline is extended. */
export class GuardedCommand {
  /** Resolves when the command and all its descendants are gone. */
  readonly ended: Promise<Outcome>;
  readonly #options: GuardOptions;
  readonly #marker: Marker = { id: randomInt(2 ** 40, 2 ** 48), notBefore: readProcess(process.pid)?.startTime ?? 0 };
  readonly #outcome = Promise.withResolvers<Outcome>();
  /** The signals that arrived before there was a watchdog. */
  readonly #earlySignals: NodeJS.Signals[] = [];
  #watchdog: ChildProcess | undefined;
  /** The sentinel of this process. */
  #sentinel: Sentinel | undefined;
  #running: Running | undefined;
  #unanswered = 0;
  #lease = NEVER;
  #grace = NEVER;
  #isStopping = false;

  constructor(argv: readonly string[], options: GuardOptions) {
    this.#options = options;
    this.ended = this.#run(argv);
  }

  /** Sends a signal to the command's process group. */
  signal(signal: NodeJS.Signals): void {
    if (this.#watchdog === undefined) this.#earlySignals.push(signal);
    else this.#send({ type: 'signal', signal });
  }

  /** Sends SIGTERM to the command and its descendants, and SIGKILL after the grace period. */
  stop(graceMs: number = this.#options.graceMs): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.#grace = deadlineIn(graceMs);
    this.#send({ type: 'stop', deadline: this.#grace });
  }

  async #run(command: readonly string[]): Promise<Outcome> {
    const { containment, cwd, env, onLingering } = this.#options;
    let timer: NodeJS.Timeout | undefined;
    try {
      const argv = await withParentDeathSignal(containment.tools, command, cwd, env['PATH']);
      this.#sentinel = await Sentinel.start(containment.tools, this.#marker);
      void this.#sentinel?.closed.then(() => this.#abort('supervisor-died'));
      await this.#startWatchdog();
      this.#startCommand(argv);
      timer = setInterval(() => this.#extend(), EXTEND_MS);
    } catch (error) {
      this.#outcome.resolve({ type: 'failed', code: errorCode(error) });
    }
    const outcome = await this.#outcome.promise;
    clearInterval(timer);
    try {
      // The watchdog has the marker too, so it cannot start the command after this.
      await new ProcessTree(this.#marker, this.#commandSession()).kill(onLingering);
      this.#sentinel?.dismiss();
    } finally {
      this.#sentinel?.close();
      this.#watchdog?.kill('SIGKILL');
    }
    await this.#drainOutput();
    return outcome;
  }

  async #startWatchdog(): Promise<void> {
    const { containment, stdin = 'ignore', onOutput } = this.#options;
    const launcher = [...withLockLimit(containment.tools, this.#marker.id), ...containment.launcher];
    const [file, ...args] = [...launcher, interpreter(), '-e', LOADER, 'hypersync-watchdog'];
    const output = onOutput === undefined ? 'inherit' : 'pipe';
    const sentinel = await Sentinel.start(containment.tools, this.#marker);
    try {
      // Its own session keeps signals for the holder's group away, and its own environment keeps NODE_OPTIONS away.
      const watchdog = spawn(file, args, {
        detached: true,
        env: { PROGRAM: watchdogProgram(), [markerVariable(this.#marker)]: '1' },
        stdio: [stdin, output, output, 'ipc', sentinel?.socket ?? 'ignore'],
        serialization: 'advanced',
      });
      await once(watchdog, 'spawn');
      watchdog.on('message', (reply: Reply) => this.#receive(reply));
      for (const event of ['disconnect', 'error']) watchdog.on(event, () => this.#abort('supervisor-died'));
      for (const stream of ['stdout', 'stderr'] as const)
        watchdog[stream]?.on('data', (chunk: Buffer) => onOutput?.(stream, chunk));
      this.#watchdog = watchdog;
    } finally {
      // Only the watchdog may keep this socket open, so that it closes when the watchdog dies.
      sentinel?.close();
    }
  }

  #startCommand(argv: readonly string[]): void {
    const { cwd, graceMs } = this.#options;
    this.#readDeadline();
    if (this.#isStopping) return this.#abort('requested');
    const marker = this.#marker;
    const env = { ...this.#options.env, [markerVariable(marker)]: '1' };
    const sentinelFd = this.#sentinel === undefined ? undefined : SENTINEL_FD;
    this.#sentinel?.setDeadline(this.#lease);
    this.#send({ type: 'start', argv, cwd, env, marker, deadline: this.#lease, graceMs, sentinelFd });
    for (const signal of this.#earlySignals) this.signal(signal);
  }

  #extend(): void {
    if (this.#isOverdue() || hasPassed(this.#grace)) return this.#abort('deadline');
    this.#readDeadline();
    this.#send({ type: 'extend', deadline: this.#lease });
    this.#sentinel?.setDeadline(this.#lease);
    // A paused watchdog would neither forward signals nor report that the command has ended.
    const group = this.#watchdog?.pid;
    this.#unanswered += 1;
    if (this.#unanswered > MAX_UNANSWERED && group !== undefined) sendSignal(-group, 'SIGCONT');
  }

  #isOverdue(): boolean {
    return hasPassed(this.#lease) || this.#sentinel?.isOverdue === true;
  }

  #readDeadline(): void {
    // The clocks are read first, so that a pause between the two steps cannot postpone the deadline.
    const from = now();
    const remainingMs = this.#options.remainingMs();
    if (remainingMs > 0) this.#lease = deadlineIn(remainingMs, from);
    else if (!this.#isStopping) this.#lease = from;
  }

  #receive(reply: Reply): void {
    this.#unanswered = 0;
    if (reply.type === 'running') this.#running = reply;
    else if (reply.type === 'lingering') this.#options.onLingering?.(reply.pids);
    else this.#outcome.resolve(reply);
  }

  /** A message to a watchdog that has died is dropped. The `disconnect` event reports the death. */
  #send(request: Request): void {
    this.#watchdog?.send(request, () => {});
  }

  /** Has this process kill the command, unless the watchdog has already sent an outcome. */
  #abort(cause: StopReason): void {
    // A sentinel that enforces the deadline also kills the watchdog.
    const unrequested = this.#isOverdue() ? 'deadline' : cause;
    const reason = this.#isStopping ? 'requested' : unrequested;
    // After a pause of this process, timers run before the messages that have arrived meanwhile are read.
    setImmediate(() => this.#outcome.resolve({ type: 'stopped', reason }));
  }

  /** An ID from another PID namespace, or from before a pause of this process, may name an unrelated session. */
  #commandSession(): number | undefined {
    if (this.#running === undefined || this.#options.containment.kind === 'pid-namespace') return undefined;
    return hasPassed(this.#running.validUntil) ? undefined : this.#running.session;
  }

  async #drainOutput(): Promise<void> {
    for (const stream of [this.#watchdog?.stdout, this.#watchdog?.stderr]) {
      if (stream?.closed !== false) continue;
      // The command has ended, so a timeout or an error of the stream can only cost output that nobody waits for.
      await once(stream, 'close', { signal: AbortSignal.timeout(OUTPUT_WAIT_MS) }).catch(() => stream.destroy());
    }
  }
}

import { spawn, type ChildProcess } from 'node:child_process';
import type { Readable } from 'node:stream';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { NotLeaderError } from './not-leader-error.ts';
import {
  deadlineIn,
  WATCHDOG_SOURCE,
  type WatchdogOutcome,
  type WatchdogReply,
  type WatchdogRequest,
} from './watchdog.ts';

export interface GuardedOptions {
  readonly cwd?: string | undefined;
  /** @default process.env */
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** The time between SIGTERM and SIGKILL, in ms. The lease's deadline cuts it short. @default 500 */
  readonly graceMs?: number | undefined;
}

export interface GuardedResult {
  /** Null if a signal ended the program. */
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
  /** Whether output beyond the limit of either stream was discarded. */
  readonly truncated: boolean;
}

/** The leadership under which a command runs. */
interface Guard {
  readonly signal: AbortSignal;
  remainingMs(): number;
}

const DEFAULT_GRACE_MS = 500;
const EXTEND_MS = 100;
/** How long to wait for the end of the output, which a process that has left the group may hold open. */
const OUTPUT_WAIT_MS = 1000;

/** Implements `Role.shGuarded`. It settles only after the program's process group has been killed. */
export async function runGuarded(
  argv: readonly string[],
  guard: Guard,
  options: GuardedOptions,
): Promise<GuardedResult> {
  checkArguments(argv);
  const { cwd, env = process.env, graceMs = DEFAULT_GRACE_MS } = options;
  // Its own session keeps signals for the agent's group away, and an empty environment keeps NODE_OPTIONS away.
  const watchdog = spawn(process.execPath, ['-e', WATCHDOG_SOURCE], {
    detached: true,
    env: {},
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    serialization: 'advanced',
  });
  const [stdout, stderr] = [capture(watchdog.stdout), capture(watchdog.stderr)];
  // A message to a watchdog that has ended is lost, which `outcomeOf` reports.
  const send = (request: WatchdogRequest): void => void (watchdog.connected && watchdog.send(request, () => {}));
  // The clocks are read first, so that a pause between the two steps cannot move the deadline back.
  const deadline = () => {
    const [{ monotonic, wall }, remaining] = [deadlineIn(0), guard.remainingMs()];
    return { monotonic: monotonic + remaining, wall: wall + remaining };
  };
  const extending = setInterval(() => send({ type: 'extend', deadline: deadline() }), EXTEND_MS);
  const stop = (): void => {
    clearInterval(extending);
    send({ type: 'stop', deadline: deadlineIn(graceMs) });
  };
  guard.signal.addEventListener('abort', stop, { once: true });
  send({ type: 'start', argv: [...argv], cwd, env: { ...env }, deadline: deadline() });

  const outcome = await outcomeOf(watchdog);
  clearInterval(extending);
  guard.signal.removeEventListener('abort', stop);
  const program = JSON.stringify(argv[0]);
  if (outcome.type === 'failed')
    throw new HyperSyncError(codes.guardedCommandFailed, `Cannot run ${program}: ${outcome.message}.`);
  if (outcome.type === 'stopped') {
    guard.signal.throwIfAborted();
    throw new NotLeaderError(`${program} was stopped because the agent did not confirm its leadership in time.`);
  }
  const [out, err] = [stdout(), stderr()];
  const { exitCode, signal } = outcome;
  return { exitCode, signal, stdout: out.text, stderr: err.text, truncated: out.truncated || err.truncated };
}

function checkArguments(argv: unknown): void {
  const isArgument = (value: unknown): boolean => typeof value === 'string' && !value.includes('\0');
  if (Array.isArray(argv) && argv.every(isArgument) && Boolean(argv[0])) return;
  const message = 'A guarded command must be a list of strings without NUL characters, starting with the program.';
  throw new HyperSyncError(codes.guardedCommandFailed, message);
}

/** Waits for the watchdog to end. If it died without stopping the command, the command is killed from here. */
function outcomeOf(watchdog: ChildProcess): Promise<WatchdogOutcome> {
  let group: number | undefined;
  let outcome: WatchdogOutcome | undefined;
  let timer: NodeJS.Timeout | undefined;
  watchdog.on('message', (reply: WatchdogReply) => {
    if (reply.type === 'started') group = reply.pid;
    else outcome ??= reply;
  });
  watchdog.once('disconnect', () => {
    if (outcome === undefined && group !== undefined) killGroup(group);
  });
  watchdog.once('exit', () => {
    timer = setTimeout(() => [watchdog.stdout, watchdog.stderr].forEach((stream) => stream?.destroy()), OUTPUT_WAIT_MS);
  });
  return new Promise((resolve) => {
    watchdog.on('error', ({ message }) => resolve({ type: 'failed', message }));
    watchdog.once('close', () => {
      clearTimeout(timer);
      resolve(outcome ?? { type: 'failed', message: 'its watchdog process ended unexpectedly' });
    });
  });
}

function killGroup(group: number): void {
  try {
    process.kill(-group, 'SIGKILL');
  } catch {
    // The group has no members left.
  }
}

/** Collects the start of a stream, and returns a function that reads it. */
function capture(stream: Readable | null): () => { readonly text: string; readonly truncated: boolean } {
  const chunks: Buffer[] = [];
  let bytes = 0;
  stream?.on('data', (chunk: Buffer) => {
    if (bytes < LIMITS.guardedOutputBytes) chunks.push(chunk.subarray(0, LIMITS.guardedOutputBytes - bytes));
    bytes += chunk.length;
  });
  return () => ({ text: Buffer.concat(chunks).toString(), truncated: bytes > LIMITS.guardedOutputBytes });
}

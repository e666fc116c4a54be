import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { aborted } from '../../context.ts';

const FORWARDED = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;
/** How often a stopping process group is checked. */
const POLL_MS = 20;

export interface ChildOptions {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Stops the command with SIGTERM, and after `graceMs` with SIGKILL. */
  readonly stop: AbortSignal;
  readonly graceMs: number;
}

/**
 * Runs a command without a shell and forwards signals to it. It gets its own process group, so that stopping it also
 * stops its children, and so that a signal from the terminal reaches it only once.
 *
 * @returns The exit status, which is 128 plus the number of the signal if one ended the command.
 * @throws The system's error if the command cannot be started.
 */
export async function runChild([file, ...args]: readonly string[], options: ChildOptions): Promise<number> {
  const { cwd, env, stop, graceMs } = options;
  const child = spawn(file!, args, { cwd, env, stdio: 'inherit', detached: true });
  const forward = (signal: NodeJS.Signals): void => void signalGroup(child.pid, signal);
  // Suspending only this process would leave the command running unsupervised.
  const ignore = (): void => {};
  for (const signal of FORWARDED) process.on(signal, forward);
  process.on('SIGTSTP', ignore);
  try {
    const exited = once(child, 'exit') as Promise<[number | null, NodeJS.Signals]>;
    await Promise.race([exited, aborted(stop)]);
    if (stop.aborted) await stopGroup(child.pid, graceMs);
    const [status, signal] = await exited;
    return status ?? 128 + constants.signals[signal];
  } finally {
    for (const signal of FORWARDED) process.off(signal, forward);
    process.off('SIGTSTP', ignore);
  }
}

async function stopGroup(leader: number | undefined, graceMs: number): Promise<void> {
  const deadline = performance.now() + graceMs;
  for (let exists = signalGroup(leader, 'SIGTERM'); exists; exists = signalGroup(leader, 0)) {
    if (performance.now() + POLL_MS >= deadline) return void signalGroup(leader, 'SIGKILL');
    await sleep(POLL_MS);
  }
}

/** Returns false if the process group no longer exists. */
function signalGroup(leader: number | undefined, signal: NodeJS.Signals | 0): boolean {
  try {
    return leader !== undefined && process.kill(-leader, signal);
  } catch {
    return false;
  }
}

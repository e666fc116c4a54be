import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { GuardedCommand, resolveContainment } from '@hypersync/base/command-guard';
import type { Log } from '../protocol/log.ts';
import { NotLeaderError } from './not-leader-error.ts';

/** The options of `Role.shGuarded`. */
export interface GuardedOptions {
  readonly cwd?: string | undefined;
  /** @default process.env */
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** The time between SIGTERM and SIGKILL, in ms. The lease's deadline cuts it short. @default 500 */
  readonly graceMs?: number | undefined;
  /** The grace period if another leader has already been appointed, in ms. @default graceMs */
  readonly replacedGraceMs?: number | undefined;
  /** With `inherit`, the program writes to the stdout and stderr of this process. @default 'capture' */
  readonly output?: 'capture' | 'inherit' | undefined;
  /**
   * With `pid-namespace`, the kernel ends the program's processes even if all supervisors are killed at once, but they
   * see other PIDs than the host does. `strongest` uses it where the host permits it.
   * @default 'process-tree'
   */
  readonly containment?: 'process-tree' | 'pid-namespace' | 'strongest' | undefined;
}

/** How a guarded command ended, and what it printed. */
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
  readonly log: Log;
  readonly remainingMs: () => number;
  readonly wasReplaced: () => boolean;
  readonly resign: () => void;
}

const DEFAULT_GRACE_MS = 500;

/** Implements `Role.shGuarded`. It settles only when the program and its descendants are gone. */
export async function runGuarded(
  argv: readonly string[],
  guard: Guard,
  options: GuardedOptions,
): Promise<GuardedResult> {
  checkArguments(argv);
  const { log, signal, remainingMs } = guard;
  const { cwd, graceMs = DEFAULT_GRACE_MS, replacedGraceMs = graceMs } = options;
  if (Number.isNaN(graceMs) || Number.isNaN(replacedGraceMs))
    throw new HyperSyncError(codes.guardedCommandFailed, 'The grace period of a guarded command must be a number.');
  // The caller may change these once this function has returned its promise.
  const [program = '', ...args] = argv;
  const env = { ...(options.env ?? process.env) };
  const containment = await resolveContainment(options.containment);
  signal.throwIfAborted();
  log('debug', 'Guarding a command.', { program, containment: containment.kind });
  if (containment.missingTools.length > 0)
    log('warn', 'The command guard is weaker on this host.', { missing: containment.missingTools.join(', ') });

  const output = { stdout: new Capture(), stderr: new Capture() };
  const command = new GuardedCommand([program, ...args], {
    containment,
    cwd,
    env,
    graceMs,
    remainingMs,
    onOutput: options.output === 'inherit' ? undefined : (stream, chunk) => output[stream].add(chunk),
    onLingering: (pids) =>
      log('error', 'Waiting for processes that SIGKILL has not ended.', { program, pids: pids.join(', ') }),
  });
  const stop = (): void => command.stop(guard.wasReplaced() ? replacedGraceMs : graceMs);
  signal.addEventListener('abort', stop);
  const outcome = await command.ended.finally(() => signal.removeEventListener('abort', stop));

  if (outcome.type === 'exited') {
    const { stdout, stderr } = output;
    const truncated = stdout.isTruncated || stderr.isTruncated;
    return { exitCode: outcome.exitCode, signal: outcome.signal, stdout: stdout.text, stderr: stderr.text, truncated };
  }
  const name = JSON.stringify(program);
  if (outcome.type === 'failed') {
    const details = { systemError: outcome.code };
    throw new HyperSyncError(codes.guardedCommandFailed, `Cannot run ${name}: ${outcome.code}.`, { details });
  }
  signal.throwIfAborted();
  // The guard stopped the command although the agent still leads. Unless the agent resigns, no host does the work.
  log('warn', 'A guarded command was stopped, so this agent resigns.', { program, reason: outcome.reason });
  guard.resign();
  if (outcome.reason === 'deadline')
    throw new NotLeaderError(`${name} was stopped because the agent did not confirm its leadership in time.`);
  throw new HyperSyncError(
    codes.guardedCommandFailed,
    `${name} was stopped because a process that supervises it died.`,
  );
}

function checkArguments(argv: unknown): void {
  const isArgument = (value: unknown): boolean => typeof value === 'string' && !value.includes('\0');
  if (Array.isArray(argv) && argv.every(isArgument) && Boolean(argv[0])) return;
  const message = 'A guarded command must be a list of strings without NUL characters, starting with the program.';
  throw new HyperSyncError(codes.guardedCommandFailed, message);
}

/** The start of an output stream. */
class Capture {
  readonly #chunks: Buffer[] = [];
  #bytes = 0;

  add(chunk: Buffer): void {
    const room = LIMITS.guardedOutputBytes - this.#bytes;
    if (room > 0) this.#chunks.push(chunk.subarray(0, room));
    this.#bytes += chunk.length;
  }

  get text(): string {
    return Buffer.concat(this.#chunks).toString();
  }

  get isTruncated(): boolean {
    return this.#bytes > LIMITS.guardedOutputBytes;
  }
}

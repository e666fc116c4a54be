import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { hasSystemCode } from '@hypersync/base/system-error';
import { absolute, type Context } from './context.ts';
import type { Environment } from './environment.ts';
import { readCommandLine, type CommandLine } from './program.ts';
import { createReporter } from './report.ts';

/** Runs the program once. Resolves to its exit code and never throws. */
export async function runProgram(argv: readonly string[], environment: Environment): Promise<number> {
  const line = readCommandLine(argv, environment.stdout, environment.stderr);
  return typeof line === 'number' ? line : runCommand(line, environment);
}

/** Runs a parsed command line, like `runProgram`. */
export async function runCommand({ flags, perform }: CommandLine, environment: Environment): Promise<number> {
  const { env, ownRoot } = environment;
  const report = createReporter(environment, flags.output ?? (env['HYPERSYNC_OUTPUT'] === 'json' ? 'json' : 'text'));
  const root = flags.root ?? (env['HYPERSYNC_ROOT'] === '' ? undefined : env['HYPERSYNC_ROOT']);
  const context: Context = { environment, report, root: root === undefined ? ownRoot : absolute(environment, root) };
  try {
    return await perform(context);
  } catch (thrown) {
    const error = environment.interrupted.aborted ? interruption(thrown) : explained(errorFrom(thrown));
    report.error(error, flags.verbose);
    return error.exitCode;
  }
}

/** Reports a path that the user can repair as HS-1004, wherever a command has met it, and not as a bug. */
function explained(error: HyperSyncError): HyperSyncError {
  const { code, message, cause } = error;
  const namesPath = cause instanceof Error && 'path' in cause;
  const isBadPath = namesPath && hasSystemCode(cause, 'EACCES', 'EPERM', 'ELOOP', 'ENOTDIR', 'EISDIR');
  return code === codes.unexpected && isBadPath ? new HyperSyncError(codes.fileUnreadable, message, { cause }) : error;
}

/** Reports an aborted wait as an interruption rather than a failure of the node. */
function interruption(thrown: unknown): HyperSyncError {
  const error = errorFrom(thrown);
  if (error.code !== codes.connectionLost && (thrown as Error | null)?.name !== 'AbortError') return error;
  return new HyperSyncError(
    codes.interrupted,
    'The command was interrupted. A requested change may still take effect.',
    {
      cause: thrown,
    },
  );
}

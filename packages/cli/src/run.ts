import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { absolute, type Context } from './context.ts';
import type { Environment } from './environment.ts';
import { readCommandLine, type CommandLine } from './program.ts';
import { createReporter } from './report.ts';

/** One run of the program; resolves to its exit code and never throws. */
export async function runProgram(argv: readonly string[], environment: Environment): Promise<number> {
  const line = readCommandLine(argv, environment.stdout, environment.stderr);
  return typeof line === 'number' ? line : runCommand(line, environment);
}

/** The same from a command line that was read already. */
export async function runCommand({ flags, perform }: CommandLine, environment: Environment): Promise<number> {
  const { env, ownRoot } = environment;
  const report = createReporter(environment, flags.output ?? (env['HYPERSYNC_OUTPUT'] === 'json' ? 'json' : 'text'));
  const root = flags.root ?? (env['HYPERSYNC_ROOT'] === '' ? undefined : env['HYPERSYNC_ROOT']);
  const context: Context = { environment, report, root: root === undefined ? ownRoot : absolute(environment, root) };
  try {
    return await perform(context);
  } catch (thrown) {
    const error = environment.interrupted.aborted ? interruption(thrown) : errorFrom(thrown);
    report.error(error, flags.verbose);
    return error.exitCode;
  }
}

/** Whoever is interrupted gives up waiting: that is no failure of the node. */
function interruption(thrown: unknown): HyperSyncError {
  const error = errorFrom(thrown);
  if (error.code !== codes.connectionLost && (thrown as Error | null)?.name !== 'AbortError') return error;
  return new HyperSyncError(codes.interrupted, 'Interrupted. What was to be changed may still come.', {
    cause: thrown,
  });
}

import { delimiter, dirname } from 'node:path';
import { RUNTIME_VARIABLE } from '@hypersync/store';

/** A program with its arguments and its whole environment. */
export interface Command {
  readonly file: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/**
 * Returns the command that starts a runtime through `bin/hypersync`, so that a check has the Node.js and the flags that
 * a node would have.
 * @param runtime The entry file of any generation of the installation.
 */
export function throughLauncher(
  root: string,
  runtime: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Command {
  // On a noexec mount, the launcher needs the shell, and takes Node.js from PATH in place of the installation's copy.
  const path = [dirname(process.execPath), env['PATH']].filter(Boolean).join(delimiter);
  return {
    file: '/bin/sh',
    args: [`${root}/bin/hypersync`, ...args],
    env: { ...env, PATH: path, [RUNTIME_VARIABLE]: runtime },
  };
}

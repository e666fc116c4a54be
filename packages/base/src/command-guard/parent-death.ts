import { access, constants, open, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { HostTools } from './host-tools.ts';
import { fallbackIf, isSystemCallError } from '../system-error.ts';

const DEFAULT_PATH = '/usr/bin:/bin';
/** How much of a script's first line Linux reads. */
const SHEBANG_BYTES = 256;

/**
 * Returns a command line whose process the kernel kills when its parent dies. A command that seems unable to start is
 * returned as it is, because setpriv would turn the system's error into an exit status.
 */
export async function withParentDeathSignal(
  { setpriv }: HostTools,
  argv: readonly string[],
  cwd = '.',
  searchPath = DEFAULT_PATH,
): Promise<readonly string[]> {
  if (setpriv === undefined) return argv;
  const [file = ''] = argv;
  for (const folder of file.includes('/') ? ['.'] : searchPath.split(':')) {
    const isStartable = await checkProgram(resolve(cwd, folder, file)).catch(fallbackIf(isSystemCallError, false));
    if (isStartable) return [setpriv, '--pdeathsig', 'KILL', '--', ...argv];
  }
  return argv;
}

/** Returns whether the path is a file. It rejects if the file or its interpreter is missing or not executable. */
async function checkProgram(path: string): Promise<boolean> {
  if (!(await stat(path)).isFile()) return false;
  await access(path, constants.X_OK);
  await using file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(SHEBANG_BYTES));
  const interpreter = /^#![ \t]*([^ \t\n\0]+)/.exec(buffer.toString())?.[1];
  if (interpreter !== undefined) await access(interpreter, constants.X_OK);
  return true;
}

import { execFile } from 'node:child_process';
import type { ProgramOutcome } from '../environment.ts';

/** Longer than the wait for the installation's lock, and than a unit may take to stop. */
const TIMEOUT_MS = 15 * 60_000;

/** Runs a program from the PATH, without a shell. */
export function runProgram(program: string, args: readonly string[]): Promise<ProgramOutcome> {
  return new Promise((resolve) => {
    execFile(program, args, { timeout: TIMEOUT_MS }, (error, stdout, stderr) => {
      if (error === null) return resolve({ ok: true, output: stdout });
      const reason = error.code === 'ENOENT' ? 'It is not on the PATH.' : stderr.trim() || error.message;
      resolve({ ok: false, output: reason });
    });
  });
}

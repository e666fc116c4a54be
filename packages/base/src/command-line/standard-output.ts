/** @file Keeps a program from reporting success when its output was lost. */
import { fstatSync, writeFileSync } from 'node:fs';
import { hasSystemCode } from '../system-error.ts';

/**
 * Handles the errors of standard output and standard error, so that they never stop the program. If output is lost, as
 * on a full disk, the program says so when it exits, and exits with `failureStatus` instead of 0. A reader that has
 * gone away, as with `| head` or a closed terminal, wants no more output, which is not a failure.
 */
export function reportLostOutput(program: string, failureStatus: number): void {
  const { stdout, stderr } = process;
  // There is no other place to report a failure of standard error.
  stderr.on('error', () => {});
  // Node.js ignores a short write to a file, and a full device refuses even an empty write. `writeFileSync` writes
  // until no bytes are left, so it fails exactly if bytes are lost.
  const target = fstatSync(stdout.fd);
  if (target.isFile() || (target.isCharacterDevice() && !stdout.isTTY)) stdout._write = writeCompletely;

  let failure: Error | undefined;
  stdout.on('error', (error: Error) => {
    if (!stdout.isTTY && !hasSystemCode(error, 'EPIPE', 'ECONNRESET')) failure ??= error;
  });
  process.once('exit', () => {
    if (failure === undefined) return;
    stderr.write(`${program}: the output is incomplete, because it could not be written: ${failure.message}\n`);
    process.exitCode ||= failureStatus;
  });
}

function writeCompletely(chunk: Uint8Array, _encoding: string, done: (error?: Error) => void): void {
  try {
    writeFileSync(process.stdout.fd, chunk);
  } catch (thrown) {
    return done(thrown as Error);
  }
  done();
}

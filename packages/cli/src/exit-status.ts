/** @file The exit statuses of commands that run another program. They are those of a shell. */
import { constants } from 'node:os';
import { usageError, type Context } from './context.ts';
import { quoted } from './escape.ts';

const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;
const SIGNAL_BASE = 128;

/** Returns the exit status of a process that has ended, as a shell reports it. */
export function exitStatus(ended: {
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
}): number {
  return ended.exitCode ?? SIGNAL_BASE + (ended.signal === null ? 0 : constants.signals[ended.signal]);
}

/** Prints the system error with which a command failed to start, and returns the exit status for it. */
export function reportStartFailure({ report }: Context, [program = '']: readonly string[], code: string): number {
  const hint = 'Check the name and the permissions of the program. For shell syntax, run sh -c COMMAND.';
  report.error(usageError(`The command ${quoted(Buffer.from(program))} cannot be started: ${code}.`, hint));
  return code === 'ENOENT' ? NOT_FOUND : NOT_EXECUTABLE;
}

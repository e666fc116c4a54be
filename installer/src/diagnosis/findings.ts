import { errorFrom, ERRORS, type ErrorCode } from '@hypersync/base';
import type { Context } from '../context.ts';
import { completeCommands } from '../suggest.ts';

/** The result of one check of `doctor` or `status`. */
export interface Finding {
  readonly id: string;
  readonly status: 'pass' | 'warn' | 'fail';
  readonly message: string;
  readonly code: ErrorCode | null;
  /** The suggested remedy. */
  readonly fix: string | null;
}

export const pass = (id: string, message: string): Finding => ({ id, status: 'pass', message, code: null, fix: null });

export const warning = (id: string, message: string, fix: string): Finding => ({
  ...pass(id, message),
  status: 'warn',
  fix,
});

/** Turns an error into a failed finding, with the error's code and hint. */
export function failure(id: string, thrown: unknown): Finding {
  const { code, message, hint } = errorFrom(thrown);
  return { id, status: 'fail', message: `${code}: ${message}`, code, fix: hint };
}

const MARKS = { pass: 'ok  ', warn: 'warn', fail: 'FAIL' } as const;

/** Formats one line per finding, followed by its remedy unless it passed. */
export function findingsText(findings: readonly Finding[]): string {
  return findings
    .flatMap(({ status, message, fix }) => [
      `${MARKS[status]}  ${message}`,
      ...(fix === null || status === 'pass' ? [] : [`      ${fix}`]),
    ])
    .join('\n');
}

/** Returns the exit code of the first failed check, or 0. */
export function exitCodeOf(findings: readonly Finding[]): number {
  const failed = findings.find(({ status }) => status === 'fail');
  if (failed === undefined) return 0;
  return failed.code === null ? 1 : ERRORS[failed.code].exit;
}

/** Makes the commands that a finding suggests work for this installation. */
export function completeFinding(context: Context, finding: Finding): Finding {
  return { ...finding, fix: finding.fix && completeCommands(context, finding.fix) };
}

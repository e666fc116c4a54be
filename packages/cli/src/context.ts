import { codes, ERRORS, HyperSyncError, LIMITS, parseJson, toUtf8 } from '@hypersync/base';
import { durationFlag } from '@hypersync/base/duration-flag';
import type { Environment } from './environment.ts';
import type { OutputForm, Reporter } from './report.ts';

/** Flags common to all commands. */
export interface CommonFlags {
  readonly root?: string;
  readonly output?: OutputForm;
  readonly verbose?: boolean;
}

/** Dependencies available to every command. */
export interface Context {
  readonly environment: Environment;
  readonly report: Reporter;
  /**
   * Installation root: `--root`, `HYPERSYNC_ROOT`, or the installation that contains this program. Null if there is
   * none.
   */
  readonly root: string | null;
}

/** Resolves a command-line path against the working directory. */
export function absolute({ cwd }: Pick<Environment, 'cwd'>, path: string): string {
  return path.startsWith('/') ? path : `${cwd}/${path.replace(/^\.\//, '')}`;
}

/**
 * Parses a flag's value as an integer in a range.
 * @throws HS-1002 otherwise.
 */
export function integerFlag(text: string, flag: string, { least = 1, most = 100_000 } = {}): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= least && value <= most) return value;
  throw usageError(`${flag} must be an integer from ${least} to ${most}, not ${JSON.stringify(text.slice(0, 40))}.`);
}

const WEEK_SECONDS = 7 * 86_400;

/** Parses a time limit, and returns it in ms. A bare number means seconds. */
export function timeoutFlag(text: string, flag: string, { least = 1, most = 1000 * WEEK_SECONDS } = {}): number {
  return durationFlag(text, flag, { unit: 'ms', bare: 's', least, most });
}

/** Parses a duration that the cluster keeps in whole seconds, and returns those. A bare number means seconds. */
export function secondsFlag(text: string, flag: string, { least = 1, most = WEEK_SECONDS } = {}): number {
  return durationFlag(text, flag, { unit: 's', bare: 's', least, most });
}

/**
 * Parses a flag's value as a JSON object.
 * @throws HS-1002 or HS-1003 otherwise.
 */
export function jsonObjectFlag(text: string, flag: string): Readonly<Record<string, unknown>> {
  const value = parseJson(toUtf8(text), { maxBytes: LIMITS.configBytes, maxDepth: 8, source: flag });
  if (typeof value === 'object' && value !== null && !Array.isArray(value))
    return value as Readonly<Record<string, unknown>>;
  throw usageError(`${flag} must be a JSON object.`);
}

/** Returns the error for wrong flags or arguments. */
export function usageError(message: string, hint?: string): HyperSyncError {
  return new HyperSyncError(codes.invalidUsage, message, hint === undefined ? {} : { hint });
}

/** Resolves when the signal aborts. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

/**
 * Returns the exit code of a command that has printed its result. If the result is only partial, this prints why.
 * Throwing the error instead would put a second document on standard output.
 */
export function exitAfter({ report }: Context, shortfall: HyperSyncError | undefined): number {
  if (shortfall === undefined) return 0;
  report.note(`${shortfall.code}: ${shortfall.message} ${shortfall.hint}`.replaceAll(/\p{C}/gu, '?'));
  return ERRORS[shortfall.code].exit;
}

import { codes, HyperSyncError, LIMITS, parseJson, toUtf8 } from '@hypersync/base';
import type { Environment } from './environment.ts';
import type { OutputForm, Reporter } from './report.ts';

/** Flags that every command has. */
export interface CommonFlags {
  readonly root?: string;
  readonly output?: OutputForm;
  readonly verbose?: boolean;
}

/** What every command has at hand. */
export interface Context {
  readonly environment: Environment;
  readonly report: Reporter;
  /** The installation: `--root`, `HYPERSYNC_ROOT`, or the one that this program lies in; null where there is none. */
  readonly root: string | null;
}

/** A path as it was meant on the command line. */
export function absolute({ cwd }: Environment, path: string): string {
  return path.startsWith('/') ? path : `${cwd}/${path.replace(/^\.\//, '')}`;
}

/** A whole number of a flag. Throws HS-1002. */
export function whole(text: string, flag: string, { least = 1, most = 100_000 } = {}): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= least && value <= most) return value;
  throw wrongUsage(`${flag} ${JSON.stringify(text.slice(0, 40))}: a whole number from ${least} to ${most}.`);
}

/** A JSON object of a flag. Throws HS-1002, HS-1003. */
export function objectOf(text: string, flag: string): Readonly<Record<string, unknown>> {
  const value = parseJson(toUtf8(text), { maxBytes: LIMITS.configBytes, maxDepth: 8, source: flag });
  if (typeof value === 'object' && value !== null && !Array.isArray(value))
    return value as Readonly<Record<string, unknown>>;
  throw wrongUsage(`${flag}: a JSON object.`);
}

export function wrongUsage(message: string, hint?: string): HyperSyncError {
  return new HyperSyncError(codes.invalidUsage, message, hint === undefined ? {} : { hint });
}

/** Resolves when the process is told to stop. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

import { parseDuration } from '@hypersync/base/duration';
import type { NodeSettings } from './node-settings.ts';

/** Converts a duration that the schema has accepted to whole milliseconds. */
export function milliseconds(duration: string): number {
  return Math.round(parseDuration(duration) ?? NaN);
}

/**
 * Converts the duration at `path` below `consensus` to whole milliseconds.
 * @throws HS-1007 if it is out of range.
 */
export function boundedDuration(
  settings: NodeSettings,
  path: readonly string[],
  duration: string,
  { min, max }: { readonly min: string; readonly max?: string },
): number {
  const ms = milliseconds(duration);
  if (ms >= milliseconds(min) && (max === undefined || ms <= milliseconds(max))) return ms;
  const range = max === undefined ? `at least ${min}` : `from ${min} to ${max}`;
  throw settings.errorAt(['consensus', ...path], {
    message: `is ${duration}; it must be ${range}.`,
    fix: 'Correct it, or leave it out to use the default.',
  });
}

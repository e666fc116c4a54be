import { parseDuration } from '@hypersync/base/duration';

/** Converts a duration that the schema has accepted to whole milliseconds. */
export function milliseconds(duration: string): number {
  return Math.round(parseDuration(duration) ?? NaN);
}

/** @file What the settings and the configuration file share. */
import { LIMITS, type JsonValue } from '@hypersync/base';

/**
 * Converts a YAML value to a string so that all sources are validated alike. Returns null unless it is a string or
 * number.
 */
export function settingText(value: JsonValue | undefined): string | null {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : null;
}

/** The limits on the size and depth of a configuration file. */
export const CONFIG_LIMITS = { maxBytes: LIMITS.configBytes, maxDepth: 4 } as const;

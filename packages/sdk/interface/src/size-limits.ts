/** @file The sizes that a mechanism without total order accepts. */

/** A number, or the setting that holds it together with that setting's default. */
export type SizeLimit = number | { readonly setting: string; readonly default: number };

/** The host limits keys to 240 bytes and values to 1 MiB, so a mechanism declares these two only if it accepts less. */
export interface SizeLimits {
  readonly keyBytes?: SizeLimit;
  /** The largest value of one write. */
  readonly valueBytes?: SizeLimit;
  /** The size at which a member refuses to grow its state. A host derives the sandbox's heap and timeouts from it. */
  readonly stateBytes?: SizeLimit;
  /** The number of keys, if it has a limit of its own. */
  readonly keys?: SizeLimit;
}

/** Returns a limit under a configuration, or null if there is none. */
export function resolveLimit(limit: SizeLimit | undefined, config: Readonly<Record<string, unknown>>): number | null {
  if (typeof limit !== 'object') return limit ?? null;
  const configured = config[limit.setting];
  return typeof configured === 'number' && configured > 0 ? configured : limit.default;
}

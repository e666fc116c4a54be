import { codes, HyperSyncError } from '@hypersync/base';

const SNAKE_CASE = /^[a-z][a-z0-9]*(_[a-z0-9]+)+$/;

/** Returns the name under which a mechanism knows a setting: `election_timeout_ms` gives `electionTimeoutMs`. */
export function canonicalSetting(key: string): string {
  return SNAKE_CASE.test(key) ? key.replaceAll(/_(.)/g, (_, first: string) => first.toUpperCase()) : key;
}

/**
 * Converts the snake_case keys of a mechanism's configuration to camelCase. Only that spelling is stored in an epoch,
 * so members that spell a setting differently still agree.
 * @throws HS-2015 if a setting is given in both spellings.
 */
export function canonicalSettings<T>(config: Readonly<Record<string, T>>): Readonly<Record<string, T>> {
  const entries = Object.entries(config).map(([key, value]) => {
    const canonical = canonicalSetting(key);
    if (canonical === key || !Object.hasOwn(config, canonical)) return [canonical, value] as const;
    throw new HyperSyncError(codes.invalidMechanismConfig, `"${key}" and "${canonical}" are the same setting.`, {
      hint: 'Remove one of them.',
    });
  });
  return Object.fromEntries(entries);
}

/** The settings of a mechanism, by name. */
export type Config = Readonly<Record<string, unknown>>;

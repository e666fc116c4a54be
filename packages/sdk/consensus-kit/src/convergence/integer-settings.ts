import type { ConfigProblem } from '@hypersync/interface';

/** The range and default of an integer setting. `reason` explains the setting to a user whose value is rejected. */
export interface IntegerSetting {
  readonly min: number;
  readonly max: number;
  readonly default: number;
  readonly reason: string;
}

/** Validates a configuration of integer settings. Returns one problem for each unknown key or invalid value. */
export function integerProblems(
  settings: Readonly<Record<string, IntegerSetting | Omit<IntegerSetting, 'default'>>>,
  config: Readonly<Record<string, unknown>>,
): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  for (const key of Object.keys(config).sort()) {
    const setting = Object.hasOwn(settings, key) ? settings[key] : undefined;
    const value = config[key];
    if (setting === undefined) {
      problems.push({
        key,
        allowed: `one of ${Object.keys(settings).join(', ')}`,
        reason: 'there is no such setting; check the spelling',
      });
    } else if (!Number.isSafeInteger(value) || (value as number) < setting.min || (value as number) > setting.max) {
      problems.push({ key, allowed: `an integer from ${setting.min} to ${setting.max}`, reason: setting.reason });
    }
  }
  return problems;
}

/** Returns the configuration with defaults filled in. */
export function withDefaults<S extends Readonly<Record<string, IntegerSetting>>>(
  settings: S,
  config: Readonly<Record<string, unknown>>,
): { readonly [K in keyof S]: number } {
  const entries = Object.entries(settings).map(([key, setting]) => [key, config[key] ?? setting.default]);
  return Object.fromEntries(entries) as { readonly [K in keyof S]: number };
}

/** A setting whose value is one of a fixed set of strings. */
interface ChoiceSetting {
  readonly allowed: readonly string[];
  readonly reason: string;
}

interface MixedSettings {
  readonly integers: Readonly<Record<string, IntegerSetting>>;
  /** Settings that may be fractional. */
  readonly numbers: Readonly<Record<string, IntegerSetting>>;
  readonly choices: Readonly<Record<string, ChoiceSetting>>;
}

/** Like `integerProblems`, for configurations that also have fractional and enumerated settings. */
export function settingProblems(
  { integers, numbers, choices }: MixedSettings,
  config: Readonly<Record<string, unknown>>,
): ConfigProblem[] {
  const others = [...Object.keys(numbers), ...Object.keys(choices)];
  const rest = Object.fromEntries(Object.entries(config).filter(([key]) => !others.includes(key)));
  const problems = integerProblems(integers, rest).map((problem) =>
    Object.hasOwn(integers, problem.key)
      ? problem
      : { ...problem, allowed: `one of ${[...Object.keys(integers), ...others].join(', ')}` },
  );
  for (const [key, { min, max, reason }] of Object.entries(numbers)) {
    const value = config[key];
    if (value !== undefined && !(typeof value === 'number' && value >= min && value <= max))
      problems.push({ key, allowed: `a number from ${min} to ${max}`, reason });
  }
  for (const [key, { allowed, reason }] of Object.entries(choices)) {
    const value = config[key];
    if (value !== undefined && !(allowed as readonly unknown[]).includes(value))
      problems.push({ key, allowed: allowed.join(', '), reason });
  }
  return problems;
}

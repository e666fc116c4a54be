/** Requires `key >= atLeast * times` in a configuration of `mechanism`. It is skipped if either key is absent. */
export interface ConfigurationRule {
  readonly mechanism: string;
  readonly key: string;
  readonly atLeast: number;
  readonly times: string;
  readonly why: string;
}

/**
 * Returns the violations of `validation-rules.yaml` in one configuration. The plugin's `validateConfig` checks it
 * further.
 */
export function configurationProblems(
  rules: ConfigurationRules,
  mechanism: string,
  config: Readonly<Record<string, unknown>>,
): readonly { readonly key: string; readonly message: string }[] {
  const problems: { key: string; message: string }[] = [];
  for (const rule of rules.configuration) {
    const value = config[rule.key];
    const other = config[rule.times];
    if (rule.mechanism !== mechanism || typeof value !== 'number' || typeof other !== 'number') continue;
    if (value < rule.atLeast * other) {
      const bound = rule.atLeast === 1 ? rule.times : `${rule.atLeast} times ${rule.times}`;
      problems.push({
        key: rule.key,
        message: `is ${value}; it must be at least ${bound}, ${rule.atLeast * other} (${rule.why})`,
      });
    }
  }
  return problems;
}

/** The part of `validation-rules.yaml` that applies to the configuration of a mechanism. */
export interface ConfigurationRules {
  readonly configuration: readonly ConfigurationRule[];
}

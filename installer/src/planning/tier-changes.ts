import type { TierManifest } from '@hypersync/manifest';

const APPLIED =
  'a cluster at feature version 5 or later applies them once all its members run this release, except where its operator has chosen a value';

/** Warns about a lower node limit, and about settings that change. */
export function describeTierChanges(installed: TierManifest | null, next: TierManifest): readonly string[] {
  if (installed?.tier !== next.tier) return [];
  const isLowered = next.maxNodes > 0 && (installed.maxNodes === 0 || next.maxNodes < installed.maxNodes);
  const limit = `the node limit goes from ${installed.maxNodes || 'unlimited'} to ${next.maxNodes}; a node of a larger cluster cannot be restarted on this release`;
  const settings = next.plugins.flatMap(({ name, mechanism, config }) => {
    const old = installed.plugins.find((plugin) => plugin.name === name)?.config ?? config;
    const changes = compare('', old, config).map((one) => `${one.name} ${one.from ?? 'none'} -> ${one.to ?? 'none'}`);
    return changes.length === 0
      ? []
      : [`the default settings of ${mechanism.id} change: ${changes.join(', ')}; ${APPLIED}`];
  });
  return [...(isLowered ? [limit] : []), ...settings];
}

/** A setting or limit that changes. The values are written for people, and are null where there is none. */
export interface SettingChange {
  readonly name: string;
  readonly from: string | null;
  readonly to: string | null;
}

/** Lists what changes besides the packages: the tier's limits, and the settings of the mechanisms that stay. */
export function changedSettings(installed: TierManifest | null, next: TierManifest): readonly SettingChange[] {
  if (installed === null) return [];
  const ofTier = ({ tier, maxNodes }: TierManifest): object => ({ tier, 'node limit': maxNodes || 'unlimited' });
  const ofPlugins = next.plugins.flatMap(({ name, mechanism: { id }, config, profile }) => {
    const old = installed.plugins.find((plugin) => plugin.name === name);
    if (old === undefined) return [];
    return [...compare(`${id} setting `, old.config, config), ...compare(`${id} profile `, old.profile, profile)];
  });
  return [
    ...compare('', ofTier(installed), ofTier(next)),
    ...compare('demand for ', installed.evidence, next.evidence),
    ...ofPlugins,
  ];
}

function compare(prefix: string, before: object, after: object): readonly SettingChange[] {
  const valueIn = (values: object, key: string): string | null => {
    const value: unknown = Reflect.get(values, key);
    return typeof value === 'string' ? value : (JSON.stringify(value) ?? null);
  };
  return Object.keys({ ...before, ...after })
    .map((key) => ({ name: `${prefix}${key}`, from: valueIn(before, key), to: valueIn(after, key) }))
    .filter(({ from, to }) => from !== to);
}

import { isDeepStrictEqual } from 'node:util';
import type { TierManifest } from '@hypersync/manifest';

/** Warns about a lower node limit, and about settings that change, because no package in the plan shows them. */
export function describeTierChanges(installed: TierManifest | null, next: TierManifest): readonly string[] {
  if (installed?.tier !== next.tier) return [];
  const isLowered = next.maxNodes > 0 && (installed.maxNodes === 0 || next.maxNodes < installed.maxNodes);
  const limit = `the node limit goes from ${installed.maxNodes || 'unlimited'} to ${next.maxNodes}; a node of a larger cluster cannot be restarted on this release`;
  const settings = next.plugins.flatMap(({ name, mechanism, config }) => {
    const old = installed.plugins.find((plugin) => plugin.name === name)?.config ?? config;
    const keys = Object.keys(old).filter((key) => !isDeepStrictEqual(old[key], config[key]));
    return keys.length === 0 ? [] : [`the default settings of ${mechanism.id} change: ${keys.join(', ')}`];
  });
  return [...(isLowered ? [limit] : []), ...settings];
}

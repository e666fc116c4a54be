/** @file Reads everything that a client can learn from a tree, without the publisher's state or its plans. */
import { isDeepStrictEqual } from 'node:util';
import { fromUtf8 } from '@hypersync/base';
import type { Channel, TierId, TierManifest } from '@hypersync/manifest';
import type { World } from '../world.ts';

export const OBSERVED_TIERS: readonly TierId[] = ['core', 'pro', 'qm-imperium'];

/** One tier of a release, without its signatures, which a key revocation replaces. */
export interface Contents {
  readonly versions: Readonly<Record<string, string>>;
  /** The limits, and the facts and settings of each plugin. */
  readonly facts: Readonly<Record<string, unknown>>;
}

export interface Observation {
  readonly channels: Readonly<Record<string, Channel>>;
  readonly releases: ReadonlyMap<number, Readonly<Record<string, Contents>>>;
  readonly retired: readonly number[];
  /** The level of each yanked `name@version`. */
  readonly yanked: Readonly<Record<string, string>>;
  readonly revokedSerials: readonly string[];
}

export async function observe({ vendor }: World): Promise<Observation> {
  const catalog = await vendor.client();
  const releases = new Map<number, Record<string, Contents>>();
  const retired = new Set<number>();
  let channels = {};
  for (const tier of OBSERVED_TIERS) {
    const signed = (await catalog.releases!(tier))!;
    channels = signed.index.channels;
    for (const entry of await signed.all()) {
      releases.set(entry.number, {
        ...releases.get(entry.number),
        [tier]: contentsOf((await signed.manifest(entry)).manifest),
      });
      if (entry.state === 'retired') retired.add(entry.number);
    }
  }
  const yanked = catalog.revocations.yanked.map((yank) => [`${yank.package}@${yank.version}`, yank.level]);
  const { revokedSerials } = JSON.parse(fromUtf8(catalog.licenseKeys));
  return { channels, releases, retired: [...retired], yanked: Object.fromEntries(yanked), revokedSerials };
}

function contentsOf({ runtime, plugins, maxNodes, support, evidence }: TierManifest): Contents {
  const entries = plugins.map(({ name, mechanism, profile, config }) => [name, { mechanism, profile, config }]);
  return {
    versions: Object.fromEntries([runtime, ...plugins].map(({ name, version }) => [name, version])),
    facts: { limits: { maxNodes, support, evidence }, ...Object.fromEntries(entries) },
  };
}

export function changedKeys(
  before: Readonly<Record<string, unknown>>,
  after: Readonly<Record<string, unknown>>,
): string[] {
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...keys].filter((key) => !isDeepStrictEqual(before[key], after[key])).sort();
}

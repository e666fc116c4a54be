/** @file Compares releases for `release diff` and `release list`. */
import { TIERS, tierName, type TierManifest } from '@hypersync/manifest';
import { compareManifests } from '../publication/compare-trees.ts';
import { packageChanges, settingDifferences } from '../publication/differences.ts';
import type { TierOutlook } from '../publication/publication-plan.ts';
import { readState, type CatalogState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';
import { readManifests } from './draft.ts';
import { requireRelease } from './history.ts';
import type { ReleaseRecord } from './records.ts';

const NOT_PUBLISHED = 'the tier is not published';

type Place = Pick<Workspace, 'paths' | 'vendor'>;

/** The differences between two releases. */
export interface ReleaseDiff {
  readonly from: Pick<ReleaseRecord, 'number' | 'name'>;
  readonly to: Pick<ReleaseRecord, 'number' | 'name'>;
  /** The tiers that differ, with only the packages that do. */
  readonly tiers: readonly TierOutlook[];
}

/** What a release changes against the one that it was made from. */
export interface ReleaseSummary {
  /** The release's base, or the previous release if no base was recorded. Null for the first release. */
  readonly base: number | null;
  readonly changes: readonly string[];
}

/**
 * Compares the packages, settings and limits of two releases. It needs no passphrase and writes nothing.
 * @throws HS-1790 if one does not exist.
 */
export function diffReleases({ paths: { tree }, vendor }: Place, from: string, to: string): ReleaseDiff {
  const state = readState(tree, vendor);
  const [a, b] = [requireRelease(state, from), requireRelease(state, to)];
  const source = { tree, artifacts: [] };
  return {
    from: { number: a.number, name: a.name },
    to: { number: b.number, name: b.name },
    tiers: changedTiers(state, readManifests(source, a), readManifests(source, b)),
  };
}

/** Summarizes every release, by number. */
export function summarizeReleases({ paths: { tree }, vendor }: Place): ReadonlyMap<number, ReleaseSummary> {
  const state = readState(tree, vendor);
  const source = { tree, artifacts: [] };
  const summaries = new Map<number, ReleaseSummary>();
  let previous: { readonly record: ReleaseRecord; readonly manifests: readonly TierManifest[] } | undefined;
  for (const record of state.releases ?? []) {
    const manifests = readManifests(source, record);
    const base = record.parents?.[0] ?? previous?.record.number ?? null;
    let changes: readonly string[] = [`${Object.keys(record.packages).length} packages`];
    if (base !== null) {
      const old = requireRelease(state, base);
      const earlier = old === previous?.record ? previous.manifests : readManifests(source, old);
      changes = [...packageChanges(old, record), ...factChanges(earlier, manifests)];
    }
    summaries.set(record.number, { base, changes });
    previous = { record, manifests };
  }
  return summaries;
}

function changedTiers(
  state: CatalogState,
  from: readonly TierManifest[],
  to: readonly TierManifest[],
): readonly TierOutlook[] {
  const removed = from
    .filter(({ tier }) => !to.some((manifest) => manifest.tier === tier))
    .map(({ tier, title }): TierOutlook => ({
      tier,
      title,
      status: 'changed',
      missing: [],
      packages: [],
      details: [NOT_PUBLISHED],
    }));
  return [...compareManifests(state, from, to), ...removed]
    .filter(({ status }) => status !== 'unchanged')
    .map((outlook) => ({ ...outlook, packages: outlook.packages.filter((change) => change.from !== change.to) }))
    .sort((a, b) => TIERS.indexOf(a.tier) - TIERS.indexOf(b.tier));
}

/** Lists the new tiers, limits and settings. A package that leaves a tier shows as removed or by its `firstTier`. */
function factChanges(from: readonly TierManifest[], to: readonly TierManifest[]): readonly string[] {
  const facts = TIERS.flatMap((tier) => {
    const [before, after] = [from, to].map((manifests) => manifests.find((manifest) => manifest.tier === tier));
    return tierFacts(before, after).map((line) => ({ line, tier }));
  });
  return [...Map.groupBy(facts, ({ line }) => line)].map(([line, found]) =>
    found.length > 2
      ? `${line} (${found.length} tiers)`
      : `${line} (${found.map(({ tier }) => tierName(tier)).join(' and ')})`,
  );
}

function tierFacts(before: TierManifest | undefined, after: TierManifest | undefined): readonly string[] {
  if (before === undefined) return after === undefined ? [] : ['new tier'];
  return after === undefined ? [NOT_PUBLISHED] : settingDifferences(before, after);
}

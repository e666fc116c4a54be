import type { TierId } from '@hypersync/manifest';
import type { CatalogState } from '../tree/catalog-state.ts';
import { yankLevel } from '../tree/catalog-state.ts';
import { tierContents, type TierContent } from '../tree/tier-manifests.ts';
import type { Catalog } from '@hypersync/manifest';

/** A package's version in one tier, before and after a publication. */
export interface TierChange {
  readonly package: string;
  readonly from: string | null;
  readonly to: string;
  /** Whether `to` is yanked, which happens only if every stable version is. */
  readonly withdrawn: boolean;
}

/** What one tier will contain after a publication. */
export interface TierOutlook {
  readonly tier: TierId;
  readonly title: string;
  /** `unclaimed` means that the tier is not published because it lacks the packages in `missing`. */
  readonly status: 'new' | 'changed' | 'unchanged' | 'unclaimed';
  readonly missing: readonly string[];
  readonly packages: readonly TierChange[];
}

/** What each tier will contain after a change. It is reported before anything is written. */
export interface PublicationPlan {
  readonly release: { readonly from: number; readonly to: number };
  /** The newly published versions, as `name@version`. */
  readonly added: readonly string[];
  readonly tiers: readonly TierOutlook[];
}

export function planPublication(
  before: CatalogState,
  after: CatalogState,
  catalog: Catalog,
  published: ReadonlySet<string>,
): PublicationPlan {
  const earlier = new Map(tierContents(before, catalog).map((content) => [content.tier.id, content]));
  const tiers = tierContents(after, catalog).map((content) =>
    outlook(content, earlier.get(content.tier.id), after, published),
  );
  const added = namesOf(after).filter((id) => !namesOf(before).includes(id));
  return { release: { from: before.release, to: after.release }, added, tiers };
}

function outlook(
  content: TierContent,
  earlier: TierContent | undefined,
  after: CatalogState,
  published: ReadonlySet<string>,
): TierOutlook {
  const { id, title } = content.tier;
  const was = published.has(id);
  if (content.missing.length > 0 && !was)
    return { tier: id, title, status: 'unclaimed', missing: content.missing, packages: [] };
  const old = was && earlier !== undefined ? versionsOf(earlier) : new Map<string, string>();
  const packages = [...versionsOf(content)].map(([name, to]) => {
    const withdrawn = yankLevel(after, name, to) > 0;
    return { package: name, from: old.get(name) ?? null, to, withdrawn };
  });
  const changed = packages.some((change) => change.from !== change.to) || packages.length !== old.size;
  return {
    tier: id,
    title,
    status: !was ? 'new' : changed ? 'changed' : 'unchanged',
    missing: content.missing,
    packages,
  };
}

function versionsOf(content: TierContent): Map<string, string> {
  const artifacts = [...(content.runtime === null ? [] : [content.runtime]), ...content.plugins.values()];
  return new Map(artifacts.map(({ entry }) => [entry.name, entry.version]));
}

function namesOf(state: CatalogState): readonly string[] {
  return Object.entries(state.packages)
    .flatMap(([name, versions]) => Object.keys(versions).map((version) => `${name}@${version}`))
    .sort();
}

/** Formats a plan as a human-readable table. The packages of new tiers are listed once, because tiers share them. */
export function formatPlan(plan: PublicationPlan): string {
  const lines = [`Release ${plan.release.from} -> ${plan.release.to}`];
  const width = Math.max(...plan.tiers.flatMap((tier) => tier.packages.map((change) => change.package.length)));
  for (const tier of plan.tiers) {
    if (tier.status === 'unclaimed') {
      lines.push(`  ${tier.title.padEnd(12)} not published: lacks ${tier.missing.join(', ')}`);
      continue;
    }
    lines.push(`  ${tier.title.padEnd(12)} ${tier.status}, ${tier.packages.length} packages`);
    for (const change of tier.packages) {
      const isListed = change.withdrawn || (tier.status !== 'new' && change.from !== change.to);
      if (!isListed) continue;
      const move = change.from === null ? `+ ${change.to}` : `${change.from} -> ${change.to}`;
      const end = change.withdrawn ? '  (yanked, and no other version is available)' : '';
      lines.push(`      ${change.package.padEnd(width)} ${move}${end}`);
    }
  }
  return [...lines, ...summarizeNewTiers(plan)].join('\n');
}

/** Names the packages of all new tiers, with one line for each version. */
function summarizeNewTiers({ tiers }: PublicationPlan): readonly string[] {
  const changes = tiers.filter(({ status }) => status === 'new').flatMap(({ packages }) => packages);
  if (changes.length === 0) return [];
  const lines = [...Map.groupBy(changes, ({ to }) => to)].map(([version, sameVersion]) => {
    const names = new Set(sameVersion.map((change) => change.package.replace(/^@hypersync\/(mechanism-)?/, '')));
    return `  ${version.padEnd(12)} ${[...names].join(', ')}`;
  });
  return ['Packages of the new tiers', ...lines];
}

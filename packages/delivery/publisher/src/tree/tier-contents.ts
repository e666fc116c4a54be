import type { Catalog, TierSource } from '@hypersync/manifest';
import { selectedVersion, type CatalogState, type PublishedArtifact } from './catalog-state.ts';

/** The npm name of the runtime package. */
export const RUNTIME = '@hypersync/runtime';

/** The packages that a tier would contain, and those that it lacks. */
export interface TierContent {
  readonly tier: TierSource;
  readonly runtime: PublishedArtifact | null;
  /** Keyed and sorted by mechanism ID. */
  readonly plugins: ReadonlyMap<string, PublishedArtifact>;
  /** The IDs of the mechanisms, and `runtime`, that have no stable version. */
  readonly missing: readonly string[];
}

/** Selects the stable versions that each tier of the catalog would contain. */
export function tierContents(state: CatalogState, catalog: Catalog): readonly TierContent[] {
  const byMechanism = new Map<string, PublishedArtifact>();
  for (const name of Object.keys(state.packages)) {
    const artifact = selectedVersion(state, name);
    if (artifact?.facts.kind === 'plugin') byMechanism.set(artifact.facts.mechanism, artifact);
  }
  const runtime = selectedVersion(state, RUNTIME);
  return catalog.tiers.map((tier) => {
    const plugins = new Map<string, PublishedArtifact>();
    const missing = runtime === null ? ['runtime'] : [];
    for (const id of [...tier.mechanisms].sort()) {
      const artifact = byMechanism.get(id);
      if (artifact === undefined) missing.push(id);
      else plugins.set(id, artifact);
    }
    return { tier, runtime, plugins, missing };
  });
}

import { STABLE } from '@hypersync/manifest';
import { changedArtifacts, type CatalogState } from '../tree/catalog-state.ts';
import { withChannel, withCopy, withCurrentSignatures, type Draft } from './draft.ts';
import { findChannel, stableRelease } from './history.ts';

/**
 * Puts the signatures that a change has replaced into every release that is not retired, so that pinned hosts get them
 * too. The release of `stable` also gets a new number, which a license or an installer can then demand as its minimum
 * release.
 */
export function withReplacedSignatures(start: Draft, before: CatalogState): Draft {
  const replaced = changedArtifacts(before, start.state)
    .filter(({ artifact, old }) => old !== undefined && old.entry.bundle.sha512 !== artifact.entry.bundle.sha512)
    .map(({ artifact }) => artifact);
  if (replaced.length === 0) return start;
  const ids = new Set(replaced.map(({ entry }) => `${entry.name}@${entry.version}`));
  const draft = (start.state.releases ?? [])
    .filter(
      ({ retired, packages }) =>
        !retired && Object.entries(packages).some(([name, [version]]) => ids.has(`${name}@${version}`)),
    )
    .reduce(withCurrentSignatures, start);
  const stable = stableRelease(draft.state);
  if (stable === null || stable === stableRelease(start.state) || stable.number > before.release) return draft;
  const copied = withCopy(draft, stable);
  return withChannel(copied, STABLE, {
    release: copied.state.release,
    rollout: findChannel(draft.state, STABLE)?.rollout ?? null,
  });
}

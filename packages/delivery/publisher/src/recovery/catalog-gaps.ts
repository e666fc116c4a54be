import { isHyperSyncError } from '@hypersync/base';
import { stableRelease } from '../releases/history.ts';
import { artifactsIn, readState } from '../tree/catalog-state.ts';
import { catalogOf } from '../workspace-catalog.ts';
import type { Workspace } from '../workspace.ts';

/** Warns about the mechanisms of `stable` that the catalog lacks. A recovered tree brings no catalog entries. */
export function catalogWarnings(workspace: Workspace): readonly string[] {
  let known: readonly string[];
  try {
    known = catalogOf(workspace).mechanisms.map(({ id }) => id);
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return [`The catalog was not compared with the tree: ${thrown.message}`];
  }
  const state = readState(workspace.paths.tree, workspace.vendor);
  const released = stableRelease(state)?.packages ?? {};
  const mechanisms = artifactsIn(state).flatMap(({ entry, facts }) =>
    facts.kind === 'plugin' && entry.name in released ? [facts.mechanism] : [],
  );
  return [...new Set(mechanisms)]
    .filter((id) => !known.includes(id))
    .map(
      (id) => `catalog/${id}.json is missing. Build ${id} again, or the next publication takes it out of the tiers.`,
    );
}

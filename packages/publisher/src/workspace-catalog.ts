import { loadCatalog, type Catalog } from '@hypersync/manifest';
import type { Workspace } from './workspace.ts';

/** Returns the tiers and mechanisms that a workspace publishes. */
export function catalogOf(_workspace: Pick<Workspace, 'paths'>): Catalog {
  return loadCatalog();
}

import { globSync } from 'node:fs';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import {
  loadCatalog,
  loadVendorCatalog,
  readCatalogEntry,
  withCatalogEntry,
  type Catalog,
  type CatalogEntry,
  type VendorCatalog,
} from '@hypersync/manifest';
import { writeDurably } from './durable-files.ts';
import { ownCheckout } from './own-checkout.ts';
import type { Workspace } from './workspace.ts';

/** A catalog entry and the file that it was read from. */
export interface SourcedEntry {
  readonly entry: CatalogEntry;
  readonly source: string;
}

type Place = Pick<Workspace, 'directory'>;

/**
 * Returns the tiers and mechanisms that a workspace publishes: the standard mechanisms, followed by the vendor's own
 * from the workspace's `catalog/`. If the workspace has a `manifests/` folder, that folder takes precedence. An entry
 * in `pending` replaces the stored entry with the same ID.
 */
export function catalogOf(workspace: Place, pending: readonly SourcedEntry[] = []): Catalog {
  return loadWorkspaceCatalog(workspace, pending).catalog;
}

/** Like {@link catalogOf}, with a checkout's `manifests/`, so that every publisher builds the same runtime. */
export function catalogOfCheckout(workspace: Place, pending: readonly SourcedEntry[], checkout: string): Catalog {
  const manifests = join(checkout, 'manifests');
  return loadWorkspaceCatalog(workspace, pending, pathExists(manifests) ? manifests : standardManifests()).catalog;
}

/** Like {@link catalogOf}, with what the workspace's `manifests/` leaves open. */
export function loadWorkspaceCatalog(
  workspace: Place,
  pending: readonly SourcedEntry[] = [],
  standard: string = standardManifests(),
): VendorCatalog {
  const stored = globSync('*.json', { cwd: folderOf(workspace) })
    .map((name) => join(folderOf(workspace), name))
    .map((source) => ({ entry: readCatalogEntry(source), source }));
  const own = new Map([...stored, ...pending].map((sourced) => [sourced.entry.id, sourced]));
  const known = [...own.values()]
    .sort((a, b) => (a.entry.id < b.entry.id ? -1 : 1))
    .reduce((catalog, { entry, source }) => withCatalogEntry(catalog, entry, source), loadCatalog(standard));
  const directory = manifestsOf(workspace);
  if (!pathExists(directory)) return { catalog: known, inheritedSettings: {}, notes: [] };
  return loadVendorCatalog(directory, known, [...own.keys()]);
}

/** Adds or replaces an entry in the workspace, so that publishing does not need the mechanism's folder. */
export function storeCatalogEntry(workspace: Place, entry: CatalogEntry): void {
  writeDurably(join(folderOf(workspace), `${entry.id}.json`), toUtf8(`${JSON.stringify(entry, null, 2)}\n`));
}

/** Returns the path of the directory with the vendor's own tiers, which may not exist. */
export const manifestsOf = (workspace: Place): string => join(workspace.directory, 'manifests');

/** Returns the path of this program's own `manifests/`. */
export const standardManifests = (): string => join(ownCheckout(), 'manifests');

const folderOf = (workspace: Place): string => join(workspace.directory, 'catalog');

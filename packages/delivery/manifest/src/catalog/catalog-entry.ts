import { codes, HyperSyncError, LIMITS, readUserText, toUtf8 } from '@hypersync/base';
import type { Catalog } from './catalog-types.ts';
import { parseYaml } from '@hypersync/document-parser';
import { profileProblem } from './rules.ts';
import { tierCovers } from '../tier.ts';
import { validateDocument } from '../validate.ts';
import type { CatalogEntry } from './catalog-types.ts';

/** The most mechanisms that a tier manifest can list. */
const MAX_MECHANISMS = 64;

/**
 * Reads a catalog entry from a YAML or JSON file.
 * @throws HS-1004 for an unreadable file, and HS-1103 or HS-1104 for a malformed one.
 */
export function readCatalogEntry(source: string): CatalogEntry {
  const limits = { maxBytes: LIMITS.manifestBytes, maxDepth: LIMITS.manifestDepth, source };
  const value = parseYaml(toUtf8(readUserText(source, limits.maxBytes)), limits);
  validateDocument('catalog-entry', value, source);
  return value as unknown as CatalogEntry;
}

/**
 * Returns the catalog with one more mechanism, which every tier from its `firstTier` upward includes.
 * @throws HS-1106, naming `source`, if the entry contradicts the catalog.
 */
export function withCatalogEntry(catalog: Catalog, entry: CatalogEntry, source: string): Catalog {
  const refusal = (message: string, hint: string): HyperSyncError =>
    new HyperSyncError(codes.manifestsInconsistent, `${source}: ${message}.`, { hint, details: { source } });
  const { schemaVersion: _version, kind: _kind, ...facts } = entry;
  if (catalog.mechanisms.some(({ id }) => id === entry.id))
    throw refusal(`the catalog already has a mechanism "${entry.id}"`, 'Give your mechanism another ID.');
  if (catalog.mechanisms.length >= MAX_MECHANISMS)
    throw refusal(`the catalog already has the limit of ${MAX_MECHANISMS} mechanisms`, 'Remove another mechanism.');
  const mechanism = { ...facts, number: catalog.mechanisms.length + 1, costs: [] };
  const problem = profileProblem(catalog, mechanism);
  if (problem !== null) throw refusal(problem.replaceAll('$.', '$.profile.'), 'Correct $.profile.minNodes.');
  return {
    ...catalog,
    mechanisms: [...catalog.mechanisms, mechanism],
    tiers: catalog.tiers.map((tier) =>
      tierCovers(tier.id, entry.firstTier) ? { ...tier, mechanisms: [...tier.mechanisms, entry.id] } : tier,
    ),
  };
}

import type { JsonObject } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { tierCovers } from '@hypersync/manifest';
import { distTags, visibleVersions, type Visibility } from './packument-view.ts';
import type { Package, Tree } from './tree/tree.ts';

const MAX_PAGE_SIZE = 250;

/**
 * Builds the response for `npm search` from the packages visible to the caller. npm requires every one of these fields.
 */
export function searchResults(tree: Tree, visibility: Visibility, query: URLSearchParams): JsonObject {
  const words = (query.get('text') ?? '').toLowerCase().split(/\s+/).filter(Boolean).slice(0, 10);
  const found: JsonObject[] = [];
  for (const pkg of tree.packages.values()) {
    const lowest = tree.access[pkg.name];
    if (lowest === undefined || !tierCovers(visibility.tier, lowest)) continue;
    const visible = visibleVersions(tree, pkg, visibility);
    const version = distTags(tree, pkg, visible, visibility)['latest'];
    if (version === undefined) continue;
    const object = searchObject(tree, pkg, version);
    const text = JSON.stringify([object['name'], object['description'], object['keywords']]).toLowerCase();
    if (words.every((word) => text.includes(word))) found.push(object);
  }
  const from = bounded(query.get('from'), 0, Number.MAX_SAFE_INTEGER);
  const size = bounded(query.get('size'), 20, MAX_PAGE_SIZE);
  const score = { final: 1, detail: { quality: 1, popularity: 1, maintenance: 1 } };
  const objects = found
    .slice(from, from + size)
    .map((one) => ({ package: one, score, searchScore: 1, flags: { unstable: 0 } }));
  return { objects, total: found.length, time: date(tree, undefined) };
}

function searchObject(tree: Tree, pkg: Package, version: string): JsonObject {
  const entry = (pkg.packument['versions'] as JsonObject)[version];
  const facts = isObject(entry) ? entry : {};
  const vendor = { username: tree.info.vendor, email: '' };
  const times = pkg.packument['time'];
  return {
    name: pkg.name,
    scope: pkg.name.slice(1, pkg.name.indexOf('/')),
    version,
    description: facts['description'] ?? '',
    keywords: facts['keywords'] ?? [],
    date: date(tree, isObject(times) ? times[version] : undefined),
    links: {},
    author: { name: tree.info.vendor },
    publisher: vendor,
    maintainers: [vendor],
  };
}

function date(tree: Tree, time: unknown): string {
  return typeof time === 'string' ? time : new Date(tree.latestSignedTime).toISOString();
}

function bounded(text: string | null, standard: number, most: number): number {
  const value = Number(text ?? standard);
  return Number.isSafeInteger(value) && value >= 0 ? Math.min(value, most) : standard;
}

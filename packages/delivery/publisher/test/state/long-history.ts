/** @file Gives a vendor a long history without building or signing it, for tests and benchmarks. */
import { existsSync, linkSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { BUNDLE_KINDS, bundleExtension } from '@hypersync/manifest';
import type { Workspace } from '../../src/index.ts';
import { artifactsIn, readState, type CatalogState, type PublishedArtifact } from '../../src/tree/catalog-state.ts';
import { fileBase, packagePath } from '../../src/tree/npm-metadata.ts';
import { stateFiles } from '../../src/tree/state-files.ts';

/**
 * Returns the state of a vendor with one release, extended to `count` releases that each have a new version 0.0.N of
 * every package. Their files are links to the real ones, so only the first release can be installed. The last has the
 * contents of the first, and the next publication must make a release.
 */
export function withLongHistory(workspace: Workspace, count: number): CatalogState {
  const state = readState(workspace.paths.tree, workspace.vendor);
  const first = state.releases![0]!;
  const numbers = Array.from({ length: count - 1 }, (_, index) => index + 2);
  const packages = artifactsIn(state).map((real) => {
    const copies = numbers.map((number) => [`0.0.${number}`, copyOf(workspace, real, number)]);
    return [real.entry.name, { [real.entry.version]: real, ...Object.fromEntries(copies) }];
  });
  const releases = numbers.map((number) => {
    const versions = Object.entries(first.packages).map(([name, [, tier]]) => [name, [`0.0.${number}`, tier]]);
    return {
      ...first,
      number,
      parents: [number - 1],
      ...(number < count && { packages: Object.fromEntries(versions) }),
    };
  });
  const channels = { stable: { release: count, rollout: null } };
  return { ...state, release: count, channels, releases: [first, ...releases], packages: Object.fromEntries(packages) };
}

function copyOf({ paths }: Workspace, real: PublishedArtifact, number: number): PublishedArtifact {
  const { name, version: original } = real.entry;
  const version = `0.0.${number}`;
  for (const extension of ['tgz' as const, ...[undefined, ...BUNDLE_KINDS].map(bundleExtension)]) {
    const file = join(paths.tree, packagePath(name, original, extension));
    if (existsSync(file)) linkSync(file, join(paths.tree, packagePath(name, version, extension)));
  }
  const [from, to] = [original, version].map((one) => join(paths.builds, fileBase(name, one)));
  linkSync(`${from}.tgz`, `${to}.tgz`);
  writeFileSync(`${to}.json`, JSON.stringify({ ...JSON.parse(readFileSync(`${from}.json`, 'utf8')), version }));
  const published = new Date(Date.parse(real.published) + number).toISOString();
  return { ...real, entry: { ...real.entry, version }, manifest: { ...real.manifest, version }, published };
}

/** Replaces the state of a tree, and nothing else. */
export function storeState(tree: string, state: CatalogState): void {
  for (const { path, bytes } of stateFiles(state)) {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    writeFileSync(join(tree, path), bytes);
  }
}

/** @file Resolves the names by which users refer to builds and published versions. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { BuildFacts } from '../builds.ts';
import { artifactOf, artifactsIn, type CatalogState, type PublishedArtifact } from '../tree/catalog-state.ts';

/** An npm package name and a version. */
export interface PackageVersion {
  readonly name: string;
  readonly version: string;
}

/** Returns the name that commands accept for a package, such as `raft`. */
export function shortName(name: string): string {
  return name.replace(/^@hypersync\/(mechanism-)?/, '');
}

/** Formats a version as commands accept it, such as `raft@1.1.0`. */
export function shortId({ name, version }: PackageVersion): string {
  return `${shortName(name)}@${version}`;
}

/** Whether an argument has the form `name@version`. The `@` of a scope does not count. */
export function hasVersion(id: string): boolean {
  return id.lastIndexOf('@') > 0;
}

/** Like {@link requirePublishedVersion}, but returns undefined if there is no such version. */
export function findPublished(state: CatalogState, id: string): PublishedArtifact | undefined {
  return artifactsIn(state).find(({ entry }) => id === shortId(entry) || id === `${entry.name}@${entry.version}`);
}

/** Looks up a published `name@version`. @throws HS-1711. */
export function requirePublishedVersion(state: CatalogState, id: string): PublishedArtifact {
  const cut = id.lastIndexOf('@');
  if (cut <= 0)
    throw new HyperSyncError(
      codes.packageNotFound,
      `${JSON.stringify(id.slice(0, 200))} is not of the form name@version.`,
    );
  return artifactOf(state, packageName(id.slice(0, cut), Object.keys(state.packages)), id.slice(cut + 1));
}

/** Expands a mechanism ID, `runtime` or the name of a library to its npm package name. */
function packageName(name: string, known: readonly string[]): string {
  if (name.startsWith('@')) return name;
  return name === 'runtime' || known.includes(`@hypersync/${name}`)
    ? `@hypersync/${name}`
    : `@hypersync/mechanism-${name}`;
}

/** Selects the builds that `only` names, or all. @throws HS-1711. */
export function selectBuilds(builds: readonly BuildFacts[], only: readonly string[]): readonly BuildFacts[] {
  if (only.length === 0) return builds;
  const found = new Set<BuildFacts>();
  for (const id of only) {
    const matching = builds.filter((build) => {
      const name = packageName(id.replace(/(?!^)@.*$/, ''), [build.name]);
      return build.name === name && (!hasVersion(id) || id.endsWith(`@${build.version}`));
    });
    if (matching.length === 0) {
      const known = builds.map((build) => `${build.name}@${build.version}`);
      throw new HyperSyncError(codes.packageNotFound, `${id} has not been built in this workspace.`, {
        hint: `Builds: ${known.join(', ') || 'none'}.`,
      });
    }
    for (const build of matching) found.add(build);
  }
  return [...found];
}

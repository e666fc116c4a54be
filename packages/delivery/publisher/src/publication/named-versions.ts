/** @file Resolves the packages that a publication names to versions. */
import { STABLE } from '@hypersync/manifest';
import type { BuildFacts } from '../builds.ts';
import { refusal } from '../releases/history.ts';
import { firstReleaseOf, commonVersionParts, versionIn } from '../releases/release-lines/ancestry.ts';
import { targetsOf, versionFor, type Destination, type Offer } from '../releases/release-lines/targets.ts';
import { compareVersions, isYanked, type CatalogState } from '../tree/catalog-state.ts';
import { selectBuilds, findPublished, hasVersion, shortId, shortName, type PackageVersion } from './package-names.ts';

/**
 * Returns the versions that the names stand for. A published version needs no build.
 * @throws HS-1711 if one does not exist, or HS-1791 if a name without a version is ambiguous.
 */
export function namedVersions(
  state: CatalogState,
  builds: readonly BuildFacts[],
  only: readonly string[],
  destination: Destination,
): readonly PackageVersion[] {
  return only.flatMap((id): readonly PackageVersion[] => {
    const published = findPublished(state, id);
    if (published !== undefined) return [published.entry];
    const matching = selectBuilds(builds, [id]);
    if (hasVersion(id)) return matching;
    const fresh = matching.filter(({ name, version }) => state.packages[name]?.[version] === undefined);
    return fresh.length > 0
      ? withoutOtherReleaseLines(state, fresh, destination)
      : publishedVersions(state, matching, destination);
  });
}

/** Groups versions by their package. */
export function offersOf(versions: readonly PackageVersion[], { from }: Destination): readonly Offer[] {
  return [...Map.groupBy(versions, ({ name }) => name)].map(([name, ofPackage]) => ({
    name,
    versions: ofPackage.map(({ version }) => version),
    allowsLower: from !== undefined,
  }));
}

/** Leaves the builds for a newer release line unpublished, so that a later publication can take them. */
function withoutOtherReleaseLines(
  state: CatalogState,
  builds: readonly BuildFacts[],
  destination: Destination,
): readonly BuildFacts[] {
  const targets = targetsOf(state, destination);
  const taken = offersOf(builds, destination).flatMap((offer) =>
    targets.flatMap((target) => versionFor(state, target, targets, offer) ?? []),
  );
  if (taken.length === 0) return builds;
  return builds.filter(({ version }) => taken.some((other) => compareVersions(version, other) <= 0));
}

/**
 * Resolves a package name that has no new build. If the command names a channel or a base, the name stands for the
 * version that was released last or is still a candidate. Otherwise, the name stands for the version in `stable`.
 */
function publishedVersions(
  state: CatalogState,
  builds: readonly BuildFacts[],
  destination: Destination,
): readonly BuildFacts[] {
  const own = (name: string): string[] =>
    targetsOf(state, destination).flatMap(({ base }) => versionIn(base, name) ?? []);
  const age = ({ name, version }: BuildFacts): number =>
    Math.min(firstReleaseOf(state, name, version), state.release + 1);
  const last = builds
    .filter(
      ({ name, version }) =>
        !isYanked(state, name, version) && own(name).every((one) => compareVersions(version, one) > 0),
    )
    .sort((a, b) => age(a) - age(b) || compareVersions(a.version, b.version))
    .at(-1);
  const kept = builds.filter(({ name, version }) => own(name).includes(version));
  if (last === undefined || (kept.some((build) => age(build) > age(last)) && destination.channel !== STABLE))
    return kept;
  const isAsked = (destination.channel ?? destination.from) !== undefined;
  if (!isAsked && kept.length > 0) return kept;
  const leavesReleaseLine =
    age(last) <= state.release && own(last.name).some((one) => commonVersionParts(one, last.version) === 0);
  if (!leavesReleaseLine || destination.channel === STABLE) return [last];
  throw refusal(
    `${shortName(last.name)} has no new build, and its version ${last.version} belongs to another release line.`,
    `Build the fix with a new --version first, or name a published version, such as ${shortId(last)}.`,
  );
}

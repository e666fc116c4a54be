import prerelease from 'semver/functions/prerelease.js';
import rcompare from 'semver/functions/rcompare.js';
import satisfies from 'semver/functions/satisfies.js';
import valid from 'semver/functions/valid.js';

/**
 * Checks whether a runtime that supports the interface versions in `range` can load a plugin built for `version`. A
 * prerelease matches only if the range itself names a prerelease.
 */
export function interfaceAccepts(range: string, version: string): boolean {
  return valid(version) !== null && satisfies(version, range);
}

/**
 * Returns the highest release, or the highest prerelease if there is no release, or null for an empty list. All
 * versions must be valid semver.
 */
export function newestVersion(versions: readonly string[]): string | null {
  const sorted = [...versions].sort(rcompare);
  return sorted.find((version) => prerelease(version) === null) ?? sorted[0] ?? null;
}

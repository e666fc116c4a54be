/** @file Compares releases by what they give to a tier. */
import { canonicalJson, canonicalJsonBytes, sha256Hex, type JsonValue } from '@hypersync/base';
import { isOlderVersion } from '../plan-changes.ts';
import type { ArtifactEntry, TierManifest } from '../tier-manifest.ts';
import { ancestorsOf, type Lineage } from './lineage.ts';

/** What one release gives to one tier. */
export interface TierContents {
  readonly digest: string;
  /** Each package, setting and limit as canonical JSON, by name. */
  readonly parts: ReadonlyMap<string, string>;
}

const NEARBY_BASES = 3;

/**
 * Returns the SHA-256 digest of what a release gives to a tier: its packages, their settings and the tier's limits. It
 * leaves out the release number, the date, the signatures and the titles, which do not change what a host runs. Hosts
 * store these digests, so the input must stay the same.
 */
export function contentDigest({ tier, maxNodes, evidence, runtime, plugins }: TierManifest): string {
  const identify = ({ name, version, tarball }: ArtifactEntry): string[] => [name, version, tarball.sha512];
  const contents = {
    tier,
    maxNodes,
    evidence,
    runtime: identify(runtime),
    plugins: plugins.map((plugin) => ({ package: identify(plugin), profile: plugin.profile, config: plugin.config })),
  };
  return sha256Hex(canonicalJsonBytes(contents as unknown as JsonValue));
}

/** Splits what `contentDigest` covers into the parts that a vendor can change separately. */
export function tierContents(manifest: TierManifest): TierContents {
  const { maxNodes, evidence, runtime, plugins } = manifest;
  const parts = new Map<string, string>();
  const add = (name: string, value: unknown): void => void parts.set(name, canonicalJson(value as JsonValue));
  add('maxNodes', maxNodes);
  add('evidence', evidence);
  for (const { name, version, tarball } of [runtime, ...plugins]) add(name, [version, tarball.sha512]);
  for (const { name, profile, config } of plugins) {
    for (const [key, value] of Object.entries(profile)) add(`${name} profile ${key}`, value);
    for (const [key, value] of Object.entries(config)) add(`${name} config ${key}`, value);
  }
  return { digest: contentDigest(manifest), parts };
}

/**
 * Checks whether a release has the change that a rollout makes from `base` to `target`. It does if it has the target's
 * contents, or if it differs from them only by what has since changed on both sides of the rollout.
 * @param formerBases Releases that `base` descends from. They are read only as far as necessary.
 */
export function hasRolloutChange(
  candidate: TierContents,
  { base, target }: { readonly base: TierContents | null; readonly target: TierContents },
  formerBases: Iterable<TierContents | null>,
): boolean {
  if (candidate.digest === target.digest) return target.digest !== base?.digest;
  if (base === null) return false;

  const change = new Set(differingParts(base, target));
  if (differingParts(candidate, target).some((part) => change.has(part))) return false;
  // The candidate must have changed nothing else in its time. If it did, a suspect has been withdrawn since.
  for (const former of formerBases) {
    if (former === null || former.digest === candidate.digest) continue;
    if (differingParts(former, candidate).every((part) => change.has(part))) return true;
  }
  return false;
}

/** Lists the few ancestors of a rollout's base that were made around the time of `release`, likeliest base first. */
export function basesAround(lineage: Lineage, base: number, release: number): readonly number[] {
  const line = [...ancestorsOf(lineage, base)].sort((a, b) => a - b);
  const older = line.filter((number) => number < release).reverse();
  const newer = line.filter((number) => number > release);
  return [...older.slice(0, NEARBY_BASES), ...newer.slice(0, NEARBY_BASES)];
}

/** What a release has changed against another. Any release that still has all of it has the same digest. */
export interface ReleaseChange {
  /** The packages whose version or settings differ. */
  readonly packages: readonly string[];
  /** The digest of those packages, their settings and the tier's limits. Hosts store it. */
  readonly digest: string;
}

const LIMIT_PARTS: readonly string[] = ['maxNodes', 'evidence'];
const ownerOf = (part: string): string => part.split(' ', 1)[0] ?? part;

export function changeBetween(base: TierManifest, release: TierManifest): ReleaseChange {
  const owners = new Set(differingParts(tierContents(base), tierContents(release)).map(ownerOf));
  const packages = [...owners].filter((owner) => !LIMIT_PARTS.includes(owner)).sort();
  return { packages, digest: digestOfPackages(release, packages) };
}

/**
 * Checks whether a release has a change, whatever it does to the other packages. Limits and removals alone do not
 * count, because every later release would have them.
 */
export function hasChange(release: TierManifest, { packages, digest }: ReleaseChange): boolean {
  const parts = [...tierContents(release).parts.keys()];
  return parts.some((part) => packages.includes(ownerOf(part))) && digestOfPackages(release, packages) === digest;
}

function digestOfPackages(manifest: TierManifest, packages: readonly string[]): string {
  const owners = new Set([...LIMIT_PARTS, ...packages]);
  const parts = [...tierContents(manifest).parts].filter(([part]) => owners.has(ownerOf(part)));
  return sha256Hex(canonicalJsonBytes({ tier: manifest.tier, parts: Object.fromEntries(parts) }));
}

/**
 * Lists what the release of `stable` has and that of another channel has yet to get: higher versions and, if `stable`
 * descends from it, any other change. The list is empty unless the channel has fallen behind.
 */
export function lackedOfStable(lineage: Lineage, own: TierManifest, stable: TierManifest): readonly string[] {
  if (ancestorsOf(lineage, own.release).has(stable.release)) return [];
  const isPassed = ancestorsOf(lineage, stable.release).has(own.release);
  const versions = new Map([own.runtime, ...own.plugins].map(({ name, version }) => [name, version]));
  const newer = [stable.runtime, ...stable.plugins].filter(({ name, version }) => {
    const held = versions.get(name);
    return held === undefined ? isPassed : isOlderVersion(held, version);
  });
  if (newer.length > 0) return newer.map(({ name, version }) => `${name}@${version}`);
  return isPassed && contentDigest(own) !== contentDigest(stable) ? ['later changes'] : [];
}

function differingParts({ parts: a }: TierContents, { parts: b }: TierContents): readonly string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((name) => a.get(name) !== b.get(name));
}

/** @file Compares releases by what they give to a tier. */
import { canonicalJson, canonicalJsonBytes, sha256Hex, type JsonValue } from '@hypersync/base';
import { isOlderVersion } from '../plan-changes.ts';
import type { ArtifactEntry, TierManifest } from '../tier-manifest.ts';
import { ancestorsOf, type ReleaseLines } from './release-lines.ts';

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
 * Checks whether `candidate` has the change that a rollout makes from `base` to `target`. That is so if the candidate
 * has the target's contents. It is also so if the two differ only in parts that were later changed in both the base and
 * the target, as a hotfix does.
 * @param formerBases The releases that `base` descends from. The iteration stops at the first match.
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
  // The candidate must differ from one of the former bases only by the rollout's change. Otherwise it had a further
  // change that has since been withdrawn, and that change may have caused its failures.
  for (const former of formerBases) {
    if (former === null || former.digest === candidate.digest) continue;
    if (differingParts(former, candidate).every((part) => change.has(part))) return true;
  }
  return false;
}

/**
 * Lists the ancestors of a rollout's base whose numbers are nearest to `release`. The ancestor that most likely was the
 * base of `release` comes first.
 */
export function basesAround(releaseLines: ReleaseLines, base: number, release: number): readonly number[] {
  const ancestors = [...ancestorsOf(releaseLines, base)].sort((a, b) => a - b);
  const older = ancestors.filter((number) => number < release).reverse();
  const newer = ancestors.filter((number) => number > release);
  return [...older.slice(0, NEARBY_BASES), ...newer.slice(0, NEARBY_BASES)];
}

/** The difference between a release and its base. Every release that contains the whole change has the same digest. */
export interface ReleaseChange {
  /** The packages whose version or settings differ. */
  readonly packages: readonly string[];
  /** The digest of the changed packages, their settings and the tier's limits. Hosts store this digest. */
  readonly digest: string;
}

const LIMIT_PARTS: readonly string[] = ['maxNodes', 'evidence'];
const ownerOf = (part: string): string => part.split(' ', 1)[0] ?? part;

/** Returns the packages that `release` changes against `base`, with their digest. */
export function changeBetween(base: TierManifest, release: TierManifest): ReleaseChange {
  const owners = new Set(differingParts(tierContents(base), tierContents(release)).map(ownerOf));
  const packages = [...owners].filter((owner) => !LIMIT_PARTS.includes(owner)).sort();
  return { packages, digest: digestOfPackages(release, packages) };
}

/**
 * Checks whether a release contains a change, regardless of its other packages. A change that only alters limits or
 * removes packages never matches, because every later release would contain it.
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
 * Lists what the release of `stable` has and another channel's release `own` lacks. Higher package versions always
 * count. Other changes count only if `stable` descends from `own`. The list is empty unless the channel has fallen
 * behind.
 */
export function lackedOfStable(releaseLines: ReleaseLines, own: TierManifest, stable: TierManifest): readonly string[] {
  if (ancestorsOf(releaseLines, own.release).has(stable.release)) return [];
  const isPassed = ancestorsOf(releaseLines, stable.release).has(own.release);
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

/** @file Compares releases by what they give to a tier. */
import { canonicalJson, canonicalJsonBytes, sha256Hex, type JsonValue } from '@hypersync/base';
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

function differingParts({ parts: a }: TierContents, { parts: b }: TierContents): readonly string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((name) => a.get(name) !== b.get(name));
}

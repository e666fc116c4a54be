import { ancestorsOf, contentDigest, planChanges, STABLE, type TierManifest } from '@hypersync/manifest';
import { unlessAbsent, type TierReleases } from '@hypersync/trust';
import { contentsOf, wasStable } from './generation.ts';
import type { Situation } from './situation.ts';

/**
 * Whether a release would take the host back. It does if it precedes the installed release, or if it is on another
 * release line and has an older package. Release numbers do not show this, because a hotfix of an old release line has
 * the highest number.
 */
export async function isBehind(
  { context, start, releaseLines }: Situation,
  releases: TierReleases | null,
  target: TierManifest,
): Promise<boolean> {
  if (start === null || start.manifest.release === target.release) return false;
  if (contentsOf(context, start) === contentDigest(target)) return false;
  // Signed metadata cannot be rolled back, so the release of `stable` succeeds every earlier release of `stable`.
  if (releases?.index.channels[STABLE]?.release === target.release && wasStable(context, start)) return false;
  const installed = start.manifest.release;
  const original = (await unlessAbsent(releases?.find(installed)))?.copyOf ?? installed;
  const ancestors = ancestorsOf(releaseLines, target.release);
  if (ancestors.has(installed) || ancestors.has(original)) return false;
  const targetOriginal = (await releases?.find(target.release))?.copyOf ?? target.release;
  if (ancestorsOf(releaseLines, installed).has(targetOriginal)) return true;
  return planChanges(start, target).some(({ action }) => action === 'downgrade');
}

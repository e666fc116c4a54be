/** @file Recognizes a rollout that the host has declined, after fixes to both sides have given it other contents. */
import { basesAround, hasRolloutChange, tierContents, type Channel, type TierContents } from '@hypersync/manifest';
import { unlessAbsent, type TierReleases } from '@hypersync/trust';
import { findManifest } from './generation.ts';
import type { Decline } from './history.ts';
import type { Situation } from './situation.ts';

/** Only the latest declines are compared, which bounds the manifests that an upgrade fetches. */
const MAX_DECLINES = 3;

/** Finds the decline of an earlier release of a channel's rollout that made the same change as its current one. */
export async function findDeclinedChange(
  situation: Situation,
  releases: TierReleases,
  { release, rollout }: Channel,
): Promise<Decline | null> {
  if (rollout === null) return null;
  const declines = situation.declined.filter((decline) => rollout.earlier.includes(decline.release));
  if (declines.length === 0) return null;

  const base = await loadContents(situation, releases, release);
  const target = await loadContents(situation, releases, rollout.release);
  if (base === null || target === null) return null;
  for (const decline of declines.slice(-MAX_DECLINES).reverse()) {
    const candidate = await loadContents(situation, releases, decline.release);
    // The digests differ if the host had another tier then.
    if (candidate === null || candidate.digest !== decline.contents) continue;
    for (const number of basesAround(situation.lineage, release, decline.release)) {
      const formerBase = await loadContents(situation, releases, number);
      if (hasRolloutChange(candidate, { base, target }, [formerBase])) return decline;
    }
  }
  return null;
}

/** Prefers the host's own generations, because a mirror or a bundle may lack an older release. */
async function loadContents(
  { context, tier }: Situation,
  releases: TierReleases,
  release: number,
): Promise<TierContents | null> {
  const { generations } = context.store.state();
  const kept = generations.findLast(({ lock }) => lock?.tier === tier && lock.manifest.release === release);
  const stored = findManifest(context, kept?.lock ?? null);
  if (stored !== null) return tierContents(stored);

  const entry = await unlessAbsent(releases.find(release));
  const fetched = entry && (await unlessAbsent(releases.preview?.(entry)));
  return fetched && tierContents(fetched);
}

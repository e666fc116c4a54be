import { ancestorsOf, lackedOfStable, SINGLE_RELEASE_LINE, STABLE } from '@hypersync/manifest';
import type { TierReleases } from '@hypersync/trust';
import type { InstallationContext } from '../context.ts';
import { findRelease } from './generation.ts';

const MAX_LISTED = 4;

/**
 * Warns if a channel has fallen behind `stable`. If a manifest is unavailable, only the ancestry of the two releases is
 * compared.
 */
export async function describeLag(
  context: InstallationContext,
  releases: TierReleases,
  channel: string,
): Promise<readonly string[]> {
  const { index, lineage: releaseLines = SINGLE_RELEASE_LINE } = releases;
  const own = Object.hasOwn(index.channels, channel) ? index.channels[channel]?.release : undefined;
  const stable = index.current.find(({ number }) => number === index.channels[STABLE]?.release);
  if (own === undefined || stable === undefined || ancestorsOf(releaseLines, own).has(stable.number)) return [];
  const ours = await findRelease(context, releases, index.tier, own);
  const theirs = await findRelease(context, releases, index.tier, stable.number);
  const subject = `the channel ${channel} is behind ${STABLE}: its release ${own}`;
  const advice = `to leave it, upgrade with --channel ${STABLE}`;
  if (ours === null || theirs === null) {
    const original = stable.copyOf ?? stable.number;
    const isPassed = original !== own && ancestorsOf(releaseLines, original).has(own);
    return isPassed ? [`${subject} precedes release ${stable.number}; ${advice}`] : [];
  }
  const lacked = lackedOfStable(releaseLines, ours, theirs);
  if (lacked.length === 0) return [];
  const more = lacked.length > MAX_LISTED ? ` and ${lacked.length - MAX_LISTED} more` : '';
  return [`${subject} lacks ${lacked.slice(0, MAX_LISTED).join(', ')}${more}; ${advice}`];
}

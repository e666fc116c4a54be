/** @file What `status` and `members` show about releases and upgrades. */
import type { Cluster, MemberUpgradeStatus, UpgradeProgress } from '@hypersync/api/rest';
import type { Style } from '../../report.ts';
import { isInProgress, upgradeSentences } from './format.ts';

export interface MemberRelease extends Pick<MemberUpgradeStatus, 'release' | 'tier' | 'hasUpdater'> {
  /** Its step in the latest upgrade. */
  readonly upgradeStep: MemberUpgradeStatus['step'];
}

/** Returns what a node knows about the release of a member. Whatever it does not know is null. */
export function memberRelease({ upgrades }: Pick<Cluster, 'upgrades'>, id: string): MemberRelease {
  const { release = null, tier, hasUpdater = null, step = null } = upgrades?.members.find((one) => one.id === id) ?? {};
  return { release, ...(tier !== undefined && { tier }), hasUpdater, upgradeStep: step };
}

/** Describes an upgrade that is in progress or has failed. */
export function upgradeLines(upgrade: UpgradeProgress | null, style: Style): readonly string[] {
  if (upgrade === null || upgrade.state === 'done') return [];
  const sentences = upgradeSentences(upgrade);
  if (upgrade.isStuck) return [...sentences.map(style.red), 'Run hypersync explain HS-2803 for the way out.'];
  if (isInProgress(upgrade)) return [...sentences.map(style.yellow), 'Follow it with hypersync upgrade watch.'];
  return [...sentences.map(style.yellow), `It ended at ${upgrade.endedAt}. See hypersync upgrade status.`];
}

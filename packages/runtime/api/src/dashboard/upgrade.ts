import { quiet, section } from '@hypersync/web/components';
import { h, type ComponentChild } from 'preact';
import type { UpgradeProgress } from '../rest.ts';
import type { Cluster } from './feed.ts';

/** What each state means, worded to follow "The upgrade to release 8". */
const STATES: Readonly<Record<UpgradeProgress['state'], string>> = {
  preparing: 'is being prepared',
  restarting: 'is restarting the members',
  'rolling-back': 'is being rolled back',
  done: 'is done',
  cancelled: 'was cancelled',
  'rolled-back': 'was rolled back',
  stopped: 'was stopped without a rollback',
};

/** Returns the upgrade in progress; null if there is none. */
export function activeUpgrade({ upgrades }: Cluster): UpgradeProgress | null {
  const upgrade = upgrades?.upgrade ?? null;
  return upgrade?.endedAt === null ? upgrade : null;
}

/** Puts the state of an upgrade into words. `reason` is empty if there is no more to say. */
export function describeUpgrade(upgrade: UpgradeProgress): { readonly headline: string; readonly reason: string } {
  const { release, name, tier, state, isStuck, reason, waitingFor } = upgrade;
  const target = name === null ? `release ${release}` : `release ${release} (${name})`;
  return {
    headline: `The upgrade to ${target}${tier === undefined ? '' : ` of the tier ${tier}`} ${isStuck ? 'is stuck' : STATES[state]}.`,
    reason: [reason, waitingFor].filter((sentence) => sentence !== null).join(' '),
  };
}

/** The upgrade in progress, or else the last one. */
export function upgradeSection({ upgrades }: Cluster): ComponentChild {
  const upgrade = upgrades?.upgrade ?? null;
  if (upgrade === null) return null;
  const { headline, reason } = describeUpgrade(upgrade);
  return section(
    'Upgrade',
    h('p', {}, h('b', { class: upgrade.reason !== null ? 'bad' : undefined }, headline), ' ', reason),
    quiet(`Started by "${upgrade.by}" on ${new Date(upgrade.startedAt).toLocaleString()}.`),
  );
}

/** A member's release, and its step while an upgrade is in progress. */
export function releaseCell(cluster: Cluster, id: string): ComponentChild {
  const member = cluster.upgrades?.members.find((one) => one.id === id);
  const step = activeUpgrade(cluster) === null ? null : (member?.step ?? null);
  return [String(member?.release ?? '–'), step === null ? null : h('em', { class: 'tag' }, step)];
}

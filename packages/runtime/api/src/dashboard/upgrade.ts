import { quiet, section } from '@hypersync/web/components';
import { h, type ComponentChild } from 'preact';
import type { Cluster } from './status/cluster-view.ts';
import { activeUpgrade, describeUpgrade } from './status/upgrade-texts.ts';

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

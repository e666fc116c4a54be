import type { Results, UpgradeProgress } from '../../rest.ts';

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
export function activeUpgrade({ upgrades }: Results['getCluster']): UpgradeProgress | null {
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

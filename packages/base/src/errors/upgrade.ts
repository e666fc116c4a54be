import type { ErrorTable } from './entry.ts';

/** The errors of updaters and of cluster upgrades. */
export const UPGRADE_ERRORS = {
  'HS-1650': {
    title: 'Updater already running',
    cause: 'Another process is already the updater of this node.',
    hint: 'Stop the other updater first. Each node has exactly one.',
    exit: 75,
    http: 409,
  },
  'HS-1651': {
    title: 'Installation is being upgraded',
    cause:
      'An updater of this host is taking part in an upgrade of its cluster, and may still have to switch or roll back the installation.',
    hint: 'Wait until hypersync upgrade status says that the upgrade has ended, or end it with hypersync upgrade abort.',
    exit: 75,
    http: 409,
  },
  'HS-2800': {
    title: 'Upgrade not possible',
    cause: 'A member or its host is not ready for the upgrade, or there is nothing to do. No member was restarted.',
    hint: 'Fix what the message names, and run hypersync upgrade again.',
    exit: 65,
    http: 409,
  },
  'HS-2801': {
    title: 'Upgrade in progress',
    cause:
      'The cluster is being upgraded. Another upgrade, a migration or a change of members must wait until that has ended.',
    hint: 'Follow it with hypersync upgrade watch, or end it with hypersync upgrade abort.',
    exit: 75,
    http: 409,
  },
  'HS-2802': {
    title: 'Upgrade failed',
    cause:
      'The upgrade was aborted, or a host could not install the release, or a member did not stay healthy with it.',
    hint: 'Run hypersync upgrade status to see the reason and the release of each member. The log of that member and of its updater has the details.',
    exit: 82,
    http: 500,
  },
  'HS-2803': {
    title: 'Upgrade stuck',
    cause:
      'The upgrade was stopped, but the members cannot go back, because a member or an updater is down or a restart would lose the quorum.',
    hint: 'Start what is down, and the upgrade goes on by itself. If a host is lost for good, run hypersync upgrade abort --keep and remove its member.',
    exit: 83,
    http: 503,
  },
  'HS-2804': {
    title: 'No upgrade in progress',
    cause: 'The cluster is not being upgraded, so there is nothing to abort.',
    hint: 'Run hypersync upgrade status to see how the last upgrade ended.',
    exit: 65,
    http: 409,
  },
  'HS-2805': {
    title: 'Cluster cannot use the license',
    cause:
      'The license is invalid, revoked, out of date or replaced, or it does not cover the tier or the members of the cluster. The cluster keeps its present license.',
    hint: 'Use the newest file from your vendor, exactly as it was sent.',
    exit: 77,
    http: 422,
  },
  'HS-2806': {
    title: 'License has not reached every member',
    cause: 'The cluster has the license, but a member that is up does not use it, or its updater has not saved it.',
    hint: 'Resolve what the message names, or read the log of that updater. The member then takes the license by itself.',
    exit: 75,
    http: 503,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const UPGRADE_CODES = {
  updaterRunning: 'HS-1650',
  installationUpgrading: 'HS-1651',
  upgradeNotPossible: 'HS-2800',
  upgradeInProgress: 'HS-2801',
  upgradeFailed: 'HS-2802',
  upgradeStuck: 'HS-2803',
  noUpgrade: 'HS-2804',
  licenseRefused: 'HS-2805',
  licenseNotSpread: 'HS-2806',
} as const satisfies Record<string, keyof typeof UPGRADE_ERRORS>;

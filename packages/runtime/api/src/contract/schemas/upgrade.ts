import type { Schema } from '../operation.ts';
import { choice, count, flag, list, moment, object, orNull, ref, refOrNull, text } from '../schema.ts';
import { LICENSE_TOKEN } from './license.ts';

const TARGET = {
  release: {
    type: 'string',
    pattern: '^[A-Za-z0-9][A-Za-z0-9 ._+-]{0,63}$',
    description: 'The name or number of a release, to which the hosts are then pinned. Excludes `channel`.',
  },
  channel: {
    type: 'string',
    pattern: '^[a-z][a-z0-9-]{0,31}$',
    description: 'A channel, which the hosts then follow. Excludes `release`.',
  },
  tier: {
    type: 'string',
    maxLength: 40,
    description: 'The tier to move to. The hosts keep their release, unless `release` or `channel` names another.',
  },
  license: {
    ...LICENSE_TOKEN,
    description:
      'A license for `tier`, which becomes that of the cluster. The default is the present one or its successor.',
  },
  force: flag('Accepts a license of another customer than the present one.'),
};

const START_OPTIONS = {
  expected: count('The `release` of the confirmed plan. The upgrade does not start if the target is now another.'),
  allowDowntime: flag('Lets a member restart although the others are no quorum without it.'),
  soakSeconds: {
    type: 'integer',
    minimum: 0,
    maximum: 3600,
    description: 'How long a restarted member must stay healthy before the next restarts. The default is 10.',
  },
  timeoutSeconds: {
    type: 'integer',
    minimum: 1,
    maximum: 86_400,
    description: 'How long a step may take before the upgrade stops. The default is 300.',
  },
};

const RELEASE_NAME = orNull(text('Name of the release; null if it has none.'));

/** Schemas for upgrades of the cluster. */
export const UPGRADE_SCHEMAS: Readonly<Record<string, Schema>> = {
  UpgradeTarget: object(
    'What to install. Without a release, a channel or a tier, each host follows its saved channel or pin.',
    { ...TARGET, mechanism: text('The mechanism to which you will migrate the cluster. It needs `tier`.') },
    [...Object.keys(TARGET), 'mechanism'],
  ),
  UpgradeRequest: object(
    'The upgrade to start. Without a release, a channel or a tier, each host follows its saved channel or pin.',
    { ...TARGET, ...START_OPTIONS },
    Object.keys({ ...TARGET, ...START_OPTIONS }),
  ),
  UpgradeAbort: object(
    'How to abort an upgrade.',
    { keep: flag('Leaves each member on the release that it runs, instead of rolling it back.') },
    ['keep'],
  ),
  UpgradePlan: object(
    'What an upgrade would do. Planning changes no installation.',
    {
      release: orNull(count('The release that the hosts are offered; null if none could tell.')),
      name: RELEASE_NAME,
      notes: orNull(text('Release notes; null if there are none.')),
      tier: text('Present if the request names a tier: its ID.'),
      migratesFirst: flag('Present if that tier lacks the running mechanism, so that the migration must come first.'),
      target: count('Present if the release is a required step: the release that the cluster is on its way to.'),
      isBehind: flag('Present if the release would take a member back.'),
      sameAs: count(
        'Present if the last upgrade was stopped or rolled back, and its release has the same contents: that release.',
      ),
      installsOnly: flag(
        'Present if the hosts install the release, but no member restarts, because all run its contents.',
      ),
      channel: orNull(text('The channel that the hosts will follow; null if they will be pinned.')),
      members: list(ref('PlannedMember'), 'In the order of their restarts.'),
      isPending: flag('False if every member already runs the release and has this channel or pin.'),
      needsDowntime: flag(
        'Whether the quorum is lost while some member restarts. Starting then needs `allowDowntime`.',
      ),
      recall: orNull(text('Describes a recall of the running runtime or plugin; null if there is none.')),
      problems: list(text('One sentence.'), 'Why the upgrade cannot start.'),
    },
    ['tier', 'migratesFirst', 'target', 'isBehind', 'sameAs', 'installsOnly'],
  ),
  PlannedMember: object(
    'What an upgrade would do to one member.',
    {
      id: text('Node ID.'),
      from: orNull(count('The release that it runs; null if it did not answer.')),
      tier: text('The tier that it runs, if it has told.'),
      changes: list(
        object('A package that changes.', {
          id: text('Mechanism ID, or `runtime`.'),
          from: orNull(text('Installed version; null if the package is added.')),
          to: orNull(text('New version; null if the package is removed.')),
        }),
        'The packages that change on its host.',
      ),
      restarts: flag('Whether the member restarts.'),
      warnings: list(text('One sentence.'), 'Warnings of its host, which do not prevent the upgrade.'),
    },
    ['tier'],
  ),
  UpgradeProgress: object(
    'The state of one upgrade.',
    {
      id: text('Identifies the upgrade on every member.'),
      release: count('The release that it installs.'),
      name: RELEASE_NAME,
      tier: text('Present if it changes the tier: the ID of the new one.'),
      by: text('Who started it.'),
      startedAt: moment('Time of the start.'),
      endedAt: orNull(moment('Time of the end; null while it is in progress.')),
      state: choice(
        ['preparing', 'restarting', 'rolling-back', 'done', 'cancelled', 'rolled-back', 'stopped'],
        'The first three are in progress. `done`: every member runs the release. `cancelled`: no member was restarted. `rolled-back`: every member runs what it ran before. `stopped`: the members stayed as they were, so their releases may differ.',
      ),
      reason: orNull(text('Why it was stopped, and what the hosts warn of in going back; null if it was not stopped.')),
      waitingFor: orNull(text('What it waits for; null once it has ended.')),
      isStuck: flag('Whether it has been stopped, and going back has made no progress within its timeout.'),
    },
    ['tier'],
  ),
  MemberUpgradeStatus: object(
    'The release of one member, and its part in the latest upgrade.',
    {
      id: text('Node ID.'),
      isReachable: flag('Whether the responding node can reach it.'),
      release: orNull(count('The release that it last reported; null if it has not.')),
      tier: text('The tier that it last reported, if it has.'),
      hasUpdater: orNull(flag('Whether its updater is connected; null if that is unknown.')),
      step: orNull(
        choice(
          ['preparing', 'prepared', 'restarting', 'soaking', 'upgraded', 'reverting', 'reverted', 'unchanged'],
          'Its last reported step; null if that is unknown. The usual order is `preparing`, `prepared`, `restarting`, `soaking` and `upgraded`. After a stop, a member ends as `unchanged`, or goes through `reverting` to `reverted`.',
        ),
      ),
    },
    ['tier'],
  ),
  UpgradeStatus: object(
    'The latest upgrade and the release of each member, as seen by the responding node.',
    {
      upgrade: refOrNull(
        'UpgradeProgress',
        'The upgrade in progress, or else the last one; null if there has been none.',
      ),
      members: list(ref('MemberUpgradeStatus'), 'In the order of that upgrade while it is in progress.'),
      licenses: list(ref('LicenseNotice'), 'Present only if a license needs attention.'),
      requests: list(
        object('A request that a member has received, and that too few others have so far.', {
          member: text('Node ID.'),
          action: choice(['start', 'abort'], 'What the request asks for.'),
          by: text('Who asked.'),
        }),
        'Present only if a request must reach members that together hold over a third of the weight.',
      ),
    },
    ['licenses', 'requests'],
  ),
};

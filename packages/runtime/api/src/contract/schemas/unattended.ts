import { UPGRADE_POLICY_RULES as RULES, WEEKDAYS } from '@hypersync/host';
import type { Schema } from '../operation.ts';
import { choice, flag, list, moment, object, orNull, refOrNull, text } from '../schema.ts';

const matching = ({ source }: RegExp, description: string): Schema => ({ ...text(description), pattern: source });

const within = ({ min, max }: { readonly min: number; readonly max: number }, description: string): Schema => ({
  type: 'integer',
  minimum: min,
  maximum: max,
  description,
});

/** Schemas for unattended upgrades. */
export const UNATTENDED_SCHEMAS: Readonly<Record<string, Schema>> = {
  UpgradePolicy: object(
    'The channel that the cluster follows by itself, and when it may upgrade.',
    {
      channel: matching(RULES.channel, 'The name of a channel.'),
      window: object('The weekly period in which an upgrade may begin.', {
        days: {
          ...list(choice(WEEKDAYS, 'A day of the week.'), 'The days on which it opens, each at most once.'),
          minItems: 1,
          maxItems: WEEKDAYS.length,
        },
        start: matching(RULES.start, 'The local time at which it opens, as `HH:MM`.'),
        minutes: within(RULES.minutes, 'Its length in elapsed time.'),
        timeZone: matching(RULES.timeZone, 'An IANA time zone, such as `Europe/Berlin` or `UTC`.'),
      }),
      onRecall: choice(['now', 'window'], 'When to upgrade if the running runtime or plugin is recalled.'),
      allowDowntime: flag('Whether a member may restart although the others are no quorum without it.'),
      soakSeconds: within(RULES.soakSeconds, 'How long a restarted member must stay healthy. The default is 10.'),
    },
    ['soakSeconds'],
  ),
  UpgradePolicyChange: object(
    'The policy of the next epoch.',
    {
      fromEpoch: {
        type: 'integer',
        minimum: 1,
        description:
          'The epoch on which the request is based. It is rejected if anything but scheduled epochs has changed the cluster since.',
      },
      dryRun: flag('Checks the change, and does not make it.'),
      policy: refOrNull('UpgradePolicy', 'It replaces the current policy. Null turns unattended upgrades off.'),
    },
    ['fromEpoch', 'dryRun'],
  ),
  UnattendedUpgrades: object('Unattended upgrades, as seen by this node.', {
    policy: refOrNull('UpgradePolicy', 'Null while they are off.'),
    window: orNull(
      object('The window that is open, or else the next; null without a policy, or if its time zone is unknown.', {
        opensAt: moment('When it opens.'),
        closesAt: moment('When it closes.'),
        isOpen: flag('Whether it is open.'),
      }),
    ),
    scheduler: orNull(
      text('The member that starts the upgrades; null without a policy, or if this node is not ready.'),
    ),
    reason: orNull(text('Why its last check started none; null if it has not checked yet or does not answer.')),
  }),
};

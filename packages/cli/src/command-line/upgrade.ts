import { examples } from '@hypersync/base/command-line';
import { Option, type Command } from 'commander';
import type { AutoFlags } from '../commands/unattended/policy.ts';
import type { AbortFlags, UpgradeFlags } from '../commands/upgrade/index.ts';
import type { NodeFlags } from '../remote/endpoints.ts';
import type { Add, AddGroup } from './add.ts';
import { asChange, asSetting, viaApi } from './cluster.ts';

const online = () => import('../commands/online.ts');

const DOWNTIME = ['--allow-downtime', 'restart a member even if the others are no quorum without it'] as const;
const SOAK = ['--soak <duration>', 'how long a restarted member must stay healthy (default: 10s)'] as const;

const START = `
Examples:
  hypersync upgrade start --channel stable     # follow a channel from now on
  hypersync upgrade start --release 8 --yes    # pin the hosts to a release, without a prompt
  hypersync upgrade start --tier PRO --mechanism paxos    # change the tier, and migrate

Exit codes: 0 upgraded or nothing to do, 2 stopped at a required step, 65 not possible,
75 another upgrade is in progress, 82 failed, 83 stuck.
`;

/** Registers the `upgrade` commands. */
export function addUpgrade(addGroup: AddGroup): void {
  const add = addGroup('upgrade', 'move the members to a release or a tier, one at a time');
  const plan = add<UpgradeFlags>(
    'plan',
    'show what an upgrade would do, without changing anything',
    async (context, flags) => (await online()).upgrade(context, { ...flags, dryRun: true }),
  );
  viaApi(withTarget(plan)).addHelpText('after', examples('hypersync upgrade plan'));
  const start = add<UpgradeFlags>('start', 'upgrade the members, and follow the progress', async (context, flags) =>
    (await online()).upgrade(context, flags),
  );
  withTarget(start)
    .option('--yes', 'start without asking for confirmation')
    .option(...DOWNTIME)
    .option(...SOAK)
    .option('--step-timeout <duration>', 'how long a step may take before the upgrade stops (default: 5m)');
  asSetting(start).addHelpText('after', START);
  viaApi(
    add<NodeFlags>('status', 'show the latest upgrade and the release of each member', async (context, flags) =>
      (await online()).upgradeStatus(context, flags),
    ),
  ).addHelpText('after', examples('hypersync upgrade status'));
  viaApi(
    add<NodeFlags>('watch', 'follow the upgrade in progress until it ends', async (context, flags) =>
      (await online()).watchUpgrade(context, flags),
    ),
  ).addHelpText(
    'after',
    examples('hypersync upgrade watch', 'hypersync upgrade watch --api URL1,URL2    # through whichever member is up'),
  );
  asChange(
    add<AbortFlags>('abort', 'stop the upgrade in progress and roll the members back', async (context, flags) =>
      (await online()).abortUpgrade(context, flags),
    ).option('--keep', 'leave each member on the release that it runs'),
  ).addHelpText('after', examples('hypersync upgrade abort'));
  addUnattended(addGroup('upgrade auto', 'show, enable or disable unattended upgrades'));
}

function withTarget(command: Command): Command {
  return command
    .option('--release <release>', 'name or number of the release, to which the hosts are then pinned')
    .option('--channel <channel>', 'channel that the hosts then follow (default: their saved channel or pin)')
    .option('--tier <tier>', 'tier to move to, up or down; the hosts keep their release')
    .option('--license <file>', 'license for that tier (default: the present one, or its successor)')
    .option('--force', 'with --license: accept a license of another customer')
    .option('--mechanism <id>', 'with --tier: mechanism to migrate to, first if the tier lacks the running one')
    .option('--allow-weaker', 'with --mechanism: accept the losses that the plan lists');
}

function addUnattended(add: Add): void {
  const action = (name: 'show' | 'enable' | 'disable', summary: string, example: string = name): Command =>
    add<AutoFlags>(name, summary, async (context, flags) =>
      (await import('../commands/unattended/policy.ts')).auto(context, flags, name),
    ).addHelpText('after', examples(`hypersync upgrade auto ${example}`));
  const onRecall = new Option('--on-recall <when>', 'when to replace a recalled version (default: window)');
  viaApi(action('show', 'show the policy and the next window'));
  asSetting(
    action(
      'enable',
      'follow a channel within a maintenance window',
      "enable --channel stable --window 'sat,sun 02:00 3h Europe/Berlin' --on-recall now",
    )
      .option('--channel <name>', 'channel that the cluster follows')
      .option(
        '--window <window>',
        "days, start, length and time zone (default: UTC), as in 'mon-fri 23:00 2h Asia/Tokyo'",
      )
      .addOption(onRecall.choices(['now', 'window']))
      .option(...DOWNTIME)
      .option(...SOAK),
  );
  asSetting(action('disable', 'stop upgrading unattended'));
}

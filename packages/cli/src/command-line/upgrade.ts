import type { Command } from 'commander';
import type { AbortFlags, UpgradeFlags } from '../commands/upgrade/index.ts';
import type { NodeFlags } from '../remote/endpoints.ts';
import type { Add } from './add.ts';
import { PARTIAL, viaApi } from './cluster.ts';
import { addUnattended } from './unattended.ts';

const online = () => import('../commands/online.ts');

const EXAMPLES = `
Examples:
  hypersync upgrade --dry-run                 # show what would change
  hypersync upgrade --channel stable          # follow a channel from now on
  hypersync upgrade --release 8 --yes         # pin the hosts to a release, without a prompt
  hypersync upgrade watch --api URL1,URL2     # follow an upgrade through whichever member is up

Exit codes: 0 upgraded or nothing to do, 65 not possible, 75 another upgrade is in progress, 82 failed, 83 stuck.
`;

/**
 * Registers the command that upgrades a cluster, and its subcommands.
 * @param addTo Returns the function that registers the subcommands of a command.
 */
export function addUpgrade(add: Add, addTo: (parent: Command) => Add): void {
  const upgrade = viaApi(
    add<UpgradeFlags>('upgrade', 'upgrade the members to a release, one at a time', async (context, flags) =>
      (await online()).upgrade(context, flags),
    )
      .option('--release <release>', 'name or number of the release, to which the hosts are then pinned')
      .option('--channel <channel>', 'channel that the hosts then follow (default: their saved channel or pin)')
      .option('--dry-run', 'only show the plan')
      .option('--yes', 'start without asking for confirmation')
      .option('--allow-downtime', 'restart a member even if the others are no quorum without it')
      .option('--soak <seconds>', 'how long a restarted member must stay healthy (default: 10)')
      .option('--step-timeout <seconds>', 'how long a step may take before the upgrade stops (default: 300)')
      .option('--partial', PARTIAL),
  )
    .addHelpText('after', EXAMPLES)
    .hook('preAction', forwardFlags);
  const addSubcommand = addTo(upgrade);
  viaApi(
    addSubcommand<NodeFlags>(
      'status',
      'show the latest upgrade and the release of each member',
      async (context, flags) => (await online()).upgradeStatus(context, flags),
    ),
  );
  viaApi(
    addSubcommand<NodeFlags>('watch', 'follow the upgrade in progress until it ends', async (context, flags) =>
      (await online()).watchUpgrade(context, flags),
    ),
  );
  viaApi(
    addSubcommand<AbortFlags>(
      'abort',
      'stop the upgrade in progress and roll the members back',
      async (context, flags) => (await online()).abortUpgrade(context, flags),
    )
      .option('--keep', 'leave each member on the release that it runs')
      .option('--partial', PARTIAL),
  );
  addUnattended(addSubcommand);
}

/**
 * Passes flags on to the subcommand that runs, and rejects those that it does not have. Commander gives a command its
 * flags even if they follow the name of a subcommand, so a subcommand cannot declare one of them as required.
 */
function forwardFlags(parent: Command, running: Command): void {
  if (running === parent) return;
  for (const option of parent.options) {
    const name = option.attributeName();
    if (parent.getOptionValueSource(name) !== 'cli') continue;
    if (!running.options.some(({ long }) => long === option.long))
      running.error(`error: unknown option '${option.long ?? name}'`);
    running.setOptionValueWithSource(name, parent.getOptionValue(name), 'cli');
  }
}

import { Argument, Option } from 'commander';
import type { AutoFlags } from '../commands/unattended/policy.ts';
import type { Add } from './add.ts';
import { PARTIAL, viaApi } from './cluster.ts';

const EXAMPLES = `
Examples:
  hypersync upgrade auto enable --channel stable --window 'sat,sun 02:00 3h Europe/Berlin' --on-recall now
  hypersync upgrade auto
  hypersync upgrade auto disable
`;

/** Registers `auto` among the `upgrade` commands. */
export function addUnattended(add: Add): void {
  const auto = add<AutoFlags>('auto', 'show, enable or disable unattended upgrades', async (context, flags, [action]) =>
    (await import('../commands/unattended/policy.ts')).auto(context, flags, action),
  )
    .addArgument(new Argument('[action]', 'what to do (default: show)').choices(['show', 'enable', 'disable']))
    .option('--channel <name>', 'channel that the cluster follows')
    .option(
      '--window <window>',
      "days, start, length and time zone (default: UTC), as in 'mon-fri 23:00 2h Asia/Tokyo'",
    )
    .addOption(
      new Option('--on-recall <when>', 'when to replace a recalled version (default: window)').choices([
        'now',
        'window',
      ]),
    )
    .option('--allow-downtime', 'restart a member although the others are no quorum without it')
    .option('--soak <seconds>', 'time for which a restarted member must stay healthy (default: 10)')
    .option('--partial', PARTIAL);
  viaApi(auto).addHelpText('after', EXAMPLES);
}

import { examples } from '@hypersync/base/command-line';
import { Option } from 'commander';
import type { Needs } from '../commands/advice.ts';
import type { InfoFlags } from '../commands/catalogue.ts';
import type { Add } from './add.ts';
import { viaApi } from './cluster.ts';

/** Registers the commands for choosing a mechanism. None needs a node, and only `list` needs an installation. */
export function addCatalogue(add: Add): void {
  const offline = () => import('../commands/offline.ts');
  add<{ tier?: string; generation?: string }>(
    'list [tier]',
    'list the installed mechanisms, or those of a tier',
    async (context, flags, [tier = flags.tier]) =>
      tier === undefined
        ? (await import('../commands/list.ts')).listInstalled(context, flags)
        : (await offline()).listOfTier(context, tier),
  )
    .option('--tier <tier>', 'list the mechanisms of this tier, whether installed or not')
    .option('--generation <number>', 'use this generation instead of the current one')
    .addHelpText('after', examples('hypersync list', 'hypersync list PRO'));
  viaApi(
    add<InfoFlags>(
      'info <mechanism>',
      'show the guarantees, requirements and settings of a mechanism',
      async (context, flags, [id]) => (await offline()).info(context, flags, id!),
    ).option('--tier <tier>', 'show the defaults of this tier instead of the values in force'),
  ).addHelpText('after', examples('hypersync info raft'));
  add(
    'tier-info [tier]',
    'show the mechanisms, node limit, required evidence and support of one tier or all',
    async (context, _, [id]) => (await offline()).tierInfo(context, id),
  ).addHelpText('after', examples('hypersync tier-info PRO'));
  add<{ nodes?: string }>(
    'compare <mechanism...>',
    'compare two or more mechanisms side by side',
    async (context, flags, ids) => (await offline()).compare(context, flags, ids),
  )
    .option('--nodes <count>', 'cluster size (default: the smallest that meets the minimum of each)')
    .addHelpText('after', examples('hypersync compare raft pbft --nodes 4'));
  add<Needs>('recommend', 'recommend a mechanism for your requirements, with reasons', async (context, flags) =>
    (await offline()).recommendation(context, flags),
  )
    .option('--nodes <count>', 'cluster size', '3')
    .addOption(
      new Option('--consistency <kind>', 'required consistency model')
        .choices(['order', 'linearizable', 'causal', 'eventual', 'approximate'])
        .default('order'),
    )
    .option(
      '--needs <features>',
      'what the application uses, separated by commas: watches, transactions, leases, locks, elections, state-machine',
    )
    .addOption(
      new Option('--faults <kind>', 'fault model to tolerate').choices(['crash', 'byzantine']).default('crash'),
    )
    .option('--failures <count>', 'simultaneous member failures to tolerate', '1')
    .option('--latency <duration>', 'round-trip time between the most distant members')
    .option('--memory <MiB>', 'memory per machine')
    .option('--cores <count>', 'CPU cores per machine')
    .option('--tier <tier>', 'consider only the mechanisms of this tier')
    .addHelpText(
      'after',
      examples(
        'hypersync recommend --nodes 5 --latency 40ms',
        'hypersync recommend --consistency linearizable --needs locks,watches',
        'hypersync recommend --nodes 4 --faults byzantine',
      ),
    );
}

import { shellWord } from '@hypersync/base';
import { parseTier, tierName, TIERS } from '@hypersync/manifest';
import { Option, type Command } from 'commander';
import type { SignedBundle } from '../offline-bundle.ts';
import { wholeDays, type AddCommand, type CommandContext } from './command.ts';

/** Adds the `bundle` command. */
export function addBundleCommand(program: Command, add: AddCommand): void {
  add<{ tier: string; validFor: string; out?: string; release?: string; channel?: string }>(
    program,
    'bundle',
    'sign an offline bundle of a published tier that stays valid for up to a year',
    [
      'hyper-publish bundle --tier PRO --valid-for 365d --out pro.tgz --passphrase-file ~/passphrase',
      'hyper-publish bundle --tier PRO --release 2027.1 --passphrase-file ~/passphrase',
      'hyper-publish keys ceremony start ceremony.json -- bundle --tier PRO --valid-for 365d --out pro.tgz',
    ],
    async (context, flags) => {
      const { makeOfflineBundle } = await import('../offline-bundle.ts');
      const days = wholeDays('--valid-for', flags.validFor);
      const request = {
        tier: parseTier(flags.tier),
        days,
        out: flags.out,
        release: flags.release,
        channel: flags.channel,
      };
      const bundle = await makeOfflineBundle(await context.workspace(), await context.passphrase(), request);
      reportBundle(context, bundle);
    },
  )
    .requiredOption('--tier <tier>', 'tier to include, such as CORE or PRO')
    .addOption(new Option('--release <release>', 'name or number of the release').conflicts('channel'))
    .option('--channel <name>', 'channel whose release to include (default: stable)')
    .option('--valid-for <duration>', 'validity in whole days, up to a year', '90d')
    .option('--out <file>', 'output file (default: hypersync-<tier>-<release>.tgz)');
}

/** Prints a bundle that was written. */
export function reportBundle(context: CommandContext, bundle: SignedBundle): void {
  const { tier, release, artifacts, file, expires, steps = [] } = bundle;
  const license = tier === TIERS[0] ? '' : ' --license FILE';
  context.console.result(
    { kind: 'bundle', ...bundle },
    [
      `Wrote ${tierName(tier)} release ${release} (${artifacts - 1} plugins and the runtime) to ${file}.`,
      `The bundle expires on ${expires.slice(0, 10)}. To install it, run: hyper-install --tier ${tier} --offline ${shellWord(file)}${license}`,
      ...steps.map(
        (step) =>
          `A host that has not passed the required release ${step} first needs a bundle made with --release ${step}.`,
      ),
    ].join('\n'),
  );
}

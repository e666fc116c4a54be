import { examples } from '@hypersync/base/command-line';
import type { Command } from 'commander';
import type { Context } from '../context.ts';
import { dryRun, withCommonFlags, text, wait } from './options.ts';
import type { Choose, Options } from './request.ts';

/** Adds the commands that control reports to the vendor. */
export function addReportCommands(program: Command, choose: Choose): void {
  const group = program
    .command('reports')
    .description('control the reports of upgrades to the vendor; they are off by default');
  const add = (action: string, summary: string): Command =>
    withCommonFlags(group.command(action).description(summary))
      .addHelpText('after', examples(`hyper-install reports ${action}`))
      .action(({ to, ...options }: Options) => {
        const run = async (context: Context): Promise<number> =>
          (await import('../commands/reports.ts')).reports(context, action, text(to));
        choose({ command: 'deferred', name: 'reports', run }, options);
      });
  const ca = ['--ca <file>', 'PEM file with additional trusted CA certificates'] as const;
  add('status', 'show whether reports are on, and where they go');
  add('show', 'print exactly what would be sent, without sending it');
  add('enable', "report this host's release and the outcome of each upgrade")
    .option('--to <url>', 'the registry that receives the reports (default: the vendor’s registry)')
    .option(...ca)
    .addOption(wait())
    .addOption(dryRun());
  add('send', 'send the report now')
    .option(...ca)
    .addOption(dryRun());
  add('disable', 'stop reporting, and forget what was not sent').addOption(dryRun());
}

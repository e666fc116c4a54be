import { Argument, type Command } from 'commander';
import type { Context } from '../context.ts';
import { common, text, wait } from './options.ts';
import type { Choose, Options } from './request.ts';

/** Adds the command that controls reports to the vendor. */
export function addReportCommands(program: Command, choose: Choose): void {
  const actions = ['status', 'show', 'enable', 'disable', 'send'];
  common(
    program.command('reports').description('control the reports of upgrades to the vendor; they are off by default'),
  )
    .addArgument(new Argument('[action]', 'what to do').choices(actions).default('status'))
    .option('--to <url>', 'with enable: the registry that receives the reports (default: the vendor’s registry)')
    .option('--ca <file>', 'PEM file with additional trusted CA certificates')
    .addOption(wait())
    .addHelpText('after', EXAMPLES)
    .action((action: string, { to, ...options }: Options) => {
      const run = async (context: Context): Promise<number> =>
        (await import('../commands/reports.ts')).reports(context, action, text(to));
      choose({ command: 'deferred', name: 'reports', run }, options);
    });
}

const EXAMPLES = `
Examples:
  hyper-install reports            show whether reports are on, and where they go
  hyper-install reports show       print exactly what would be sent, without sending it
  hyper-install reports enable     report this host's release and the outcome of each upgrade
  hyper-install reports send       send the report now
  hyper-install reports disable    stop, and forget what was not sent
`;

import { examples } from '@hypersync/base/command-line';
import { Option, type Command } from 'commander';
import type { Context } from '../context.ts';
import { dryRun, withCommonFlags, text } from './options.ts';
import type { Choose, Options } from './request.ts';

/** Adds the commands that install the release's systemd units. */
export function addServicesCommand(program: Command, choose: Choose): void {
  const group = program
    .command('services')
    .description('install the systemd units of the active release, or show them');
  const add = (action: 'status' | 'install' | 'remove', summary: string): Command =>
    withCommonFlags(group.command(action).description(summary)).action(
      ({ replaceEdited, follow, ...options }: Options) => {
        const flags = { action, replaceEdited: replaceEdited === true, follow: text(follow) };
        const run = async (context: Context): Promise<number> =>
          (await import('../commands/services.ts')).services(context, flags);
        choose({ command: 'deferred', name: 'services', run }, options);
      },
    );
  const wait = [
    '--wait <duration>',
    'time to wait if another command has locked the installation (default: 10m)',
  ] as const;
  add('status', 'show the units, and any copy that hides one').addHelpText(
    'after',
    examples('hyper-install services status'),
  );
  add('install', 'install the units, or adopt a host that was set up by hand')
    .option('--replace-edited', 'set aside the edited copies in /etc that hide the release’s units')
    .option(...wait)
    .addOption(dryRun())
    // The updater installs a generation's units just before it activates that generation.
    .addOption(new Option('--follow <generation>', 'update the units only, to those of a generation').hideHelp())
    .addHelpText('after', INSTALL);
  add('remove', 'remove the units, but no drop-in, configuration or data')
    .option(...wait)
    .addOption(dryRun())
    .addHelpText('after', examples('sudo hyper-install services remove'));
}

const INSTALL = `
The units then follow every upgrade and rollback. The command enables no unit and restarts no node.

Example:
  sudo hyper-install services install
`;

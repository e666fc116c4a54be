import { Argument, Option, type Command } from 'commander';
import type { Context } from '../context.ts';
import { common, text } from './options.ts';
import type { Choose, Options } from './request.ts';

/** Adds the command that installs the release's systemd units. */
export function addServicesCommand(program: Command, choose: Choose): void {
  common(program.command('services').description('install the systemd units of the active release, or show them'))
    .addArgument(new Argument('[action]', 'what to do').choices(['status', 'install', 'remove']).default('status'))
    .option('--replace-edited', 'with install: set aside the edited copies in /etc that hide the release’s units')
    .option('--wait <seconds>', 'time to wait if another command has locked the installation (default: 600)')
    // The updater installs a generation's units just before it activates that generation.
    .addOption(new Option('--follow <generation>', 'update the units only, to those of a generation').hideHelp())
    .addHelpText('after', EXAMPLES)
    .action((action: 'status' | 'install' | 'remove', { replaceEdited, follow, ...options }: Options) => {
      const flags = { action, replaceEdited: replaceEdited === true, follow: text(follow) };
      const run = async (context: Context): Promise<number> =>
        (await import('../commands/services.ts')).services(context, flags);
      choose({ command: 'deferred', name: 'services', run }, options);
    });
}

const EXAMPLES = `
After "services install", the units follow every upgrade and rollback. It enables no unit and restarts no node.

Examples:
  hyper-install services                 show the units, and any copy that hides one
  sudo hyper-install services install    install the units, or adopt a host that was set up by hand
  sudo hyper-install services remove     remove the units, but no drop-in, configuration or data
`;

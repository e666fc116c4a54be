import { examples } from '@hypersync/base/command-line';
import { Option, type Command } from 'commander';
import type { Settings } from '../settings.ts';
import { withCommonFlags, text, withRegistryFlags } from './options.ts';
import type { Choose, Options, Wanted } from './request.ts';

/** Adds `--release` and `--channel`. They exclude each other for `bundle`, because a bundle cannot record both. */
export function withReleaseFlags(command: Command): Command {
  const release = new Option(
    '--release <release>',
    'name or number of a release to install; the host stays on it unless you also pass --channel',
  );
  if (command.name() === 'bundle') {
    release.description = 'name or number of a release to install and stay on';
    release.conflicts('channel');
  }
  return command
    .addOption(release)
    .option('--channel <channel>', 'channel to follow from now on (default: the saved one, or stable)');
}

/** Returns what the flags ask for. Naming a tier or a channel asks for its release, even after a rollback. */
export function wantedIn(options: Options): Wanted {
  const [release, channel] = [text(options['release']), text(options['channel'])];
  return {
    ...(release !== null && { release }),
    ...(channel !== null && { channel }),
    isAsked: channel !== null || options['tier'] !== undefined,
  };
}

/** Completes what the flags ask for with the release and channel of the environment or the file. */
export function withSettings(wanted: Wanted = {}, { release, channel }: Settings): Wanted {
  return { ...wanted, ...(release !== null && { release }), ...(channel !== null && { channel }) };
}

/** Adds the command that lists releases and shows their notes. */
export function addReleasesCommand(program: Command, choose: Choose): void {
  withCommonFlags(
    withRegistryFlags(
      program
        .command('releases')
        .description('list the releases and channels of a tier, or show the notes of one release'),
    ),
  )
    .argument('[release]', 'name or number of a release')
    .addHelpText('after', examples('hyper-install releases', 'hyper-install releases 2027.1'))
    .action((release: string | undefined, options: Options) =>
      choose(
        {
          command: 'deferred',
          name: 'releases',
          run: async (context) => (await import('../commands/releases.ts')).releases(context, release ?? null),
        },
        options,
      ),
    );
}

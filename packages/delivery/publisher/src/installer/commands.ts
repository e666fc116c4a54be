import type { Command } from 'commander';
import type { AddCommand } from '../cli/command.ts';
import { ownCheckout } from '../own-checkout.ts';

/** Adds `installer publish` to the `installer` command, which must exist. */
export function addInstallerPublication(program: Command, add: AddCommand): void {
  const installer = program.commands.find((command) => command.name() === 'installer');
  if (installer === undefined) throw new TypeError('there is no installer command');
  // Commander also demands the required options of a parent command.
  installer.hook('preSubcommand', () => {
    for (const option of installer.options) option.makeOptionMandatory(false);
  });
  add<{ source: string }>(
    installer,
    'publish',
    'sign and publish hyper-install, so that hosts get it with hyper-install self-update',
    ['hyper-publish installer publish --dry-run', 'hyper-publish installer publish --passphrase-file ~/passphrase'],
    async (context, { source, dryRun = false }) => {
      const { publishInstaller } = await import('./publish-installer.ts');
      const result = await publishInstaller(await context.workspace(), await context.passphrase(), { source, dryRun });
      const { version, sequence, bytes, changed } = result.installer;
      const verb = dryRun ? 'would be published' : 'is published';
      const text = `hyper-install ${version} ${changed ? verb : 'is already published'} as installer number ${sequence} (${bytes} bytes).`;
      const body = { kind: 'installer-publication', ...result.installer, dryRun, written: result.written };
      context.console.result(body, text);
    },
  )
    .option('--source <dir>', 'checkout to build from', ownCheckout())
    .option('--dry-run', 'show what would be published, without writing anything');
}

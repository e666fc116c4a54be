import { codes, HyperSyncError } from '@hypersync/base';
import type { Command } from 'commander';
import type { AddCommand } from '../cli/command.ts';
import { ownCheckout } from '../own-checkout.ts';
import type { InstallerPlan } from './publish-installer.ts';
import type { OneFilePlatform } from './self-extracting.ts';

/** Adds `installer publish` to the `installer` command, which must exist. */
export function addInstallerPublication(program: Command, add: AddCommand): void {
  const installer = program.commands.find((command) => command.name() === 'installer');
  if (installer === undefined) throw new TypeError('there is no installer command');
  // Commander also demands the required options of a parent command.
  installer.hook('preSubcommand', () => {
    for (const option of installer.options) option.makeOptionMandatory(false);
  });
  add<{ source: string; platforms?: string }>(
    installer,
    'publish',
    'sign and publish hyper-install, so that hosts get it with install.sh or hyper-install self-update',
    [
      'hyper-publish installer publish --dry-run',
      'hyper-publish installer publish --passphrase-file ~/passphrase',
      'hyper-publish installer publish --platforms linux-x64,linux-arm64',
    ],
    async (context, { source, platforms: list, dryRun = false }) => {
      const { publishInstaller } = await import('./publish-installer.ts');
      const platforms = list === undefined ? undefined : await parsePlatforms(list);
      const workspace = await context.workspace();
      const result = await publishInstaller(workspace, await context.passphrase(), { source, platforms, dryRun });
      const text = describePublication(result.installer, workspace.registry, dryRun);
      const body = { kind: 'installer-publication', ...result.installer, dryRun, written: result.written };
      context.console.result(body, text);
    },
  )
    .option('--source <dir>', 'checkout to build from', ownCheckout())
    .option(
      '--platforms <list>',
      'linux-x64, linux-arm64 or none for install.sh (default: as before, at first all that can be built)',
    )
    .option('--dry-run', 'show what would be published, without writing anything');
}

async function parsePlatforms(list: string): Promise<readonly OneFilePlatform[]> {
  const { ONE_FILE_PLATFORMS } = await import('./self-extracting.ts');
  const names = list === 'none' ? [] : list.split(',');
  const known = names.flatMap((name) => ONE_FILE_PLATFORMS.filter((platform) => platform === name));
  if (known.length === names.length) return known;
  const message = `--platforms takes none, or a comma-separated list of ${ONE_FILE_PLATFORMS.join(' and ')}.`;
  throw new HyperSyncError(codes.invalidUsage, message);
}

function describePublication(installer: InstallerPlan, registry: string, dryRun: boolean): string {
  const { version, sequence, bytes, changed, fingerprint, downloads } = installer;
  const verb = dryRun ? 'would be published' : 'is published';
  return [
    `hyper-install ${version} ${changed ? verb : 'is already published'} as installer number ${sequence} (${bytes} bytes).`,
    `The fingerprint of its root is ${fingerprint}.`,
    ...downloads.map(({ platform, sha256 }) => `The SHA-256 of hyper-install-${platform} is ${sha256}.`),
    downloads.length === 0
      ? 'It has no platform, so the registry serves no install.sh.'
      : `New hosts run: curl -fsSL ${registry}/install.sh | sudo sh -s -- --tier CORE`,
  ].join('\n');
}

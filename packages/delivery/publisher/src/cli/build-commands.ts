import { codes, HyperSyncError } from '@hypersync/base';
import { Option, type Command } from 'commander';
import { addManualCommand } from '../manual/command.ts';
import { ownCheckout } from '../own-checkout.ts';
import type { AddCommand } from './command.ts';

interface PackageVersion {
  readonly name: string;
  readonly version: string;
}

/** Adds the `build`, `installer` and `manual` commands. */
export function addBuildCommands(program: Command, add: AddCommand): void {
  addBuild(program, add);
  addInstaller(program, add);
  addManualCommand(program, add);
}

function addBuild(program: Command, add: AddCommand): void {
  add<{ source: string; version?: string }>(
    program,
    'build [ids...]',
    'build reproducible packages of the mechanisms, the runtime and the SDK, or of a mechanism in a folder',
    [
      'hyper-publish build',
      'hyper-publish build raft --version 1.1.0',
      'hyper-publish build ./my-mechanism runtime',
      'hyper-publish build sdk',
      'hyper-publish build runtime --source ~/hypersync',
    ],
    async (context, flags, ids) => {
      const { buildPackages } = await import('../builds.ts');
      const workspace = await context.workspace();
      const version = flags.version === undefined ? {} : { version: flags.version };
      const skipped: PackageVersion[] = [];
      const onSkipped = ({ name, version }: PackageVersion): void => void skipped.push({ name, version });
      const builds = await buildPackages(workspace, {
        source: flags.source,
        only: ids,
        sdk: true,
        onSkipped,
        ...version,
      });
      if (skipped.length > 0 && (ids.length > 0 || flags.version !== undefined)) throw alreadyPublished(skipped);
      for (const { name, version } of skipped) {
        const id = name.replace(/^@hypersync\/(mechanism-)?/, '');
        context.console.note(
          `Skipped ${name}@${version}, which is already published with other content. To release the change, run hyper-publish build ${id} --version with a higher version.`,
        );
      }
      const packages = builds.map(({ name, version, sha512, tarball }) => ({
        name,
        version,
        sha512,
        bytes: tarball.length,
      }));
      const lines = packages.map(
        ({ name, version, bytes, sha512 }) => `${name}@${version}  ${bytes} bytes  sha512 ${sha512.slice(0, 16)}…`,
      );
      context.console.result({ kind: 'builds', packages, skipped }, lines.join('\n') || 'Nothing was built.');
    },
  )
    .option('--source <dir>', 'checkout to build from', ownCheckout())
    .option('--version <semver>', 'version to use instead of the one in the sources');
}

/**
 * Creates the error for published versions that the command named explicitly. A plain `build` only notes such versions.
 */
function alreadyPublished(skipped: readonly PackageVersion[]): HyperSyncError {
  const versions = skipped.map(({ name, version }) => `${name}@${version}`).join(', ');
  return new HyperSyncError(
    codes.versionImmutable,
    `The new builds of these published versions have other content and were not stored: ${versions}.`,
    { hint: 'Run the same command with a higher version in --version, and then publish.' },
  );
}

function addInstaller(program: Command, add: AddCommand): void {
  add<{ out: string; platform?: 'linux-x64' | 'linux-arm64'; source: string }>(
    program,
    'installer',
    'build hyper-install with this vendor’s trust anchor and registry URL, and copy the deployment files',
    ['hyper-publish installer --out dist', 'hyper-publish installer --platform linux-x64 --out dist'],
    async (context, flags) => {
      const { makeInstaller } = await import('../vendor-installer.ts');
      const { source, out, platform = null } = flags;
      const path = await makeInstaller(await context.workspace(), { source, out, platform });
      context.console.result({ kind: 'installer', path, platform }, path);
    },
  )
    .requiredOption('--out <dir>', 'output directory')
    .addOption(
      new Option('--platform <platform>', 'build a single file that includes Node.js for this platform').choices([
        'linux-x64',
        'linux-arm64',
      ]),
    )
    .option('--source <dir>', 'checkout to build from', ownCheckout());
}

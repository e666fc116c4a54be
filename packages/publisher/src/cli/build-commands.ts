import { Option, type Command } from 'commander';
import { ownCheckout } from '../own-checkout.ts';
import type { AddCommand } from './program.ts';

/** Adds the `build` and `installer` commands. */
export function addBuildCommands(program: Command, add: AddCommand): void {
  addBuild(program, add);
  addInstaller(program, add);
}

function addBuild(program: Command, add: AddCommand): void {
  add<{ source: string; version?: string }>(
    program,
    'build [ids...]',
    'build reproducible packages of the mechanisms and the runtime',
    [
      'hyper-publish build',
      'hyper-publish build raft --version 1.1.0',
      'hyper-publish build runtime --source ~/hypersync',
    ],
    async (context, flags, ids) => {
      const { buildPackages } = await import('../builds.ts');
      const workspace = await context.workspace();
      const version = flags.version === undefined ? {} : { version: flags.version };
      const builds = await buildPackages(workspace, { source: flags.source, only: ids, ...version });
      const packages = builds.map(({ name, version, sha512, tarball }) => ({
        name,
        version,
        sha512,
        bytes: tarball.length,
      }));
      const lines = packages.map(
        ({ name, version, bytes, sha512 }) => `${name}@${version}  ${bytes} bytes  sha512 ${sha512.slice(0, 16)}…`,
      );
      context.console.result({ kind: 'builds', packages }, lines.join('\n'));
    },
  )
    .option('--source <dir>', 'checkout to build from', ownCheckout())
    .option('--version <semver>', 'version to use instead of the one in the sources');
}

function addInstaller(program: Command, add: AddCommand): void {
  add<{ out: string; platform?: 'linux-x64' | 'linux-arm64'; source: string }>(
    program,
    'installer',
    'build hyper-install with this vendor’s trust anchor and registry URL compiled in',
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

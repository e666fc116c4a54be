import { codes, HyperSyncError, LIMITS, parseJson, toUtf8, type JsonObject } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import type { Command } from 'commander';
import type { AddCommand, CommandContext } from '../cli/command.ts';
import type { SdkOrigin } from './origin.ts';

/** Adds the commands for the author of a mechanism. */
export function addSdkCommands(program: Command, add: AddCommand): void {
  addNew(program, add);
  addCheck(program, add);
}

function addNew(program: Command, add: AddCommand): void {
  add<{ out?: string; registry?: string; keyed?: boolean }>(
    program,
    'new <name>',
    'create a folder with a small working mechanism and its tests',
    [
      'hyper-publish new my-register -w vendor',
      'hyper-publish new my-map --keyed -w vendor',
      'hyper-publish new my-register --out ~/src/my-register --registry https://registry.example',
    ],
    async (context, flags, [name = '']) => {
      const { checkMechanismName, createMechanism } = await import('./new-mechanism.ts');
      checkMechanismName(name);
      const sdk = await findOrigin(context, flags.registry);
      const { directory, files } = createMechanism({
        name,
        directory: flags.out ?? name,
        sdk,
        keyed: flags.keyed === true,
      });
      context.console.result(
        { kind: 'new-mechanism', id: name, directory, files, registry: sdk.registry },
        [
          `Created the mechanism ${name} in ${directory}.`,
          'To test it, run npm install and npm test in that folder.',
          'Every tier will get it, unless you change firstTier in its mechanism.yaml.',
          'To package it, pass the path of that folder to hyper-publish build.',
        ].join('\n'),
      );
    },
  )
    .option('--keyed', 'start from a replicated map with the key API, watches, backups and an operation')
    .option('--out <dir>', 'folder to create (default: ./<name>)')
    .option('--registry <url>', 'URL of the vendor’s registry, for use without a workspace');
}

function addCheck(program: Command, add: AddCommand): void {
  add<{ previous?: string; previousConfig?: string }>(
    program,
    'check <folder>',
    'run your own mechanism in the sandbox as several members; needs no workspace',
    [
      'hyper-publish check ./my-map',
      `hyper-publish check ./my-map --previous mechanism-my-map-1.0.0.tgz --previous-config '{"gossipMs":100}'`,
    ],
    async (context, { previous: path, previousConfig }, [folder = '']) => {
      if (path === undefined && previousConfig !== undefined)
        throw new HyperSyncError(codes.invalidUsage, '--previous-config needs --previous.');
      const { checkMechanism } = await import('./check-mechanism.ts');
      const old = path === undefined ? null : { path, config: parseSettings(previousConfig ?? '{}') };
      const { id, previous } = await checkMechanism(folder, old, (warning) => context.console.warning(warning));
      const upgrade = previous === null ? '' : `, and can replace version ${previous}`;
      context.console.result({ kind: 'mechanism-check', id, previous }, `${id} runs in the sandbox${upgrade}.`);
    },
  )
    .option('--previous <file>', 'tarball or plugin.mjs of an earlier build, to run both in one cluster')
    .option('--previous-config <json>', 'settings of a cluster that runs the earlier build (default: {})');
}

function parseSettings(text: string): JsonObject {
  const value = parseJson(toUtf8(text), { maxBytes: LIMITS.configBytes, maxDepth: 8, source: '--previous-config' });
  if (isObject(value)) return value;
  throw new HyperSyncError(codes.invalidUsage, '--previous-config must be a JSON object.');
}

async function findOrigin(context: CommandContext, registry: string | undefined): Promise<SdkOrigin> {
  const { originAt, originOf, withRegistryHint } = await import('./origin.ts');
  if (registry !== undefined) return originAt(registry);
  const workspace = await context.workspace({ readOnly: true }).catch((thrown: unknown) => {
    throw withRegistryHint(thrown);
  });
  return originOf(workspace, () =>
    context.console.warning(
      'The SDK is not on the registry yet. Run hyper-publish build sdk and hyper-publish publish before npm install.',
    ),
  );
}

import type { Command } from 'commander';
import type { AddCommand, CommandContext } from '../cli/command.ts';
import type { SdkOrigin } from './origin.ts';

/** Adds the commands that start a project with the SDK. */
export function addSdkCommands(program: Command, add: AddCommand): void {
  add<{ out?: string; registry?: string; keyed?: boolean }>(
    program,
    'new <name>',
    'create a folder with a small working mechanism and its compliance test',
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

import type { Command } from 'commander';
import type { AddCommand } from '../cli/command.ts';
import type { RegistryMove } from './move-registry.ts';

/** Adds `registry move`. */
export function addRegistryCommands(program: Command, add: AddCommand): void {
  const registry = program.command('registry').description('change the address of your registry');
  add(
    registry,
    'move <url>',
    'sign a new address for the registry, to which hosts then send their requests and licenses',
    [
      'hyper-publish registry move https://packages.acme.example --dry-run',
      'hyper-publish registry move https://packages.acme.example --passphrase-file ~/passphrase',
    ],
    async (context, { dryRun = false }, [url = '']) => {
      const { moveRegistry } = await import('./move-registry.ts');
      const move = await moveRegistry(await context.workspace(), await context.passphrase(), { url, dryRun });
      context.console.result({ kind: 'registry-move', ...move, dryRun }, describeMove(move, dryRun));
    },
  ).option('--dry-run', 'show the move, without writing anything');
}

function describeMove({ address, former, written }: RegistryMove, dryRun: boolean): string {
  const from = former.join(' and ');
  if (dryRun) return `The registry would be at ${address}.${from && ` Hosts that use ${from} would follow.`}`;
  if (!written) return `The registry is at ${address}.`;
  return [
    `The registry is at ${address}. Hosts that use ${from} follow when they next read the catalog.`,
    'Keep the old address answering until then, and commit vendor.json if the workspace is in Git.',
    'To give new hosts the new address, run: hyper-publish installer publish',
  ].join('\n');
}

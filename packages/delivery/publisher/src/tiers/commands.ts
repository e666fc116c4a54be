import { pathExists } from '@hypersync/base/platform';
import type { Command } from 'commander';
import type { AddCommand, CommandContext } from '../cli/command.ts';

/** Adds the commands for the vendor's own tiers. */
export function addTierCommands(program: Command, add: AddCommand): void {
  const tiers = program.command('tiers').description('define which mechanisms, limits and defaults each tier has');
  add(
    tiers,
    'export',
    'copy the catalog to manifests/ in the workspace for editing; existing files are kept',
    ['hyper-publish tiers export'],
    exportCatalog,
  );
  add(
    tiers,
    'show',
    'check manifests/ and show the tiers that the workspace defines',
    ['hyper-publish tiers show', 'hyper-publish tiers show --output json'],
    showTiers,
  );
}

async function exportCatalog(context: CommandContext): Promise<void> {
  const { exportTiers } = await import('./export.ts');
  const result = exportTiers(await context.workspace());
  const { directory, written, kept } = result;
  const summary = `Wrote ${written.length} files to ${directory}${kept.length > 0 ? `, and kept ${kept.length}` : ''}.`;
  const next = 'Edit tier-mapping.json there, and then review the change with: hyper-publish publish --dry-run';
  context.console.result({ kind: 'tier-export', ...result }, `${summary}\n${next}`);
}

async function showTiers(context: CommandContext): Promise<void> {
  const { loadWorkspaceCatalog, manifestsOf } = await import('../workspace-catalog.ts');
  const workspace = await context.workspace({ readOnly: true });
  const { catalog, notes } = loadWorkspaceCatalog(workspace);
  const directory = pathExists(manifestsOf(workspace)) ? manifestsOf(workspace) : null;
  const lines = catalog.tiers.map(({ title, maxNodes, mechanisms }, index) => {
    const below = catalog.tiers[index - 1]?.mechanisms ?? [];
    const added = mechanisms.filter((id) => !below.includes(id));
    return `${title.padEnd(13)}${String(maxNodes || 'any').padEnd(7)}${added.join(', ') || '-'}`;
  });
  for (const note of notes) context.console.warning(note);
  if (directory === null)
    context.console.note('These are the standard tiers. To change them: hyper-publish tiers export');
  const tiers = catalog.tiers.map(({ id, maxNodes, support, mechanisms }) => ({ id, maxNodes, support, mechanisms }));
  const text = ['Tier         Nodes  Adds', ...lines].join('\n');
  context.console.result({ kind: 'tier-definitions', directory, tiers, notes }, text);
}

import { codes, HyperSyncError, redact } from '@hypersync/base';
import { parseTier, type TierId } from '@hypersync/manifest';
import { METADATA_PACKAGE, readCredentialFile } from '@hypersync/registry-client';
import { readState } from '../tree/catalog-state.ts';
import { mirroredContent, publishToNpm } from '../publish-to-npm.ts';
import { readHeads, requirePublished } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import type { CommandContext } from './command.ts';
import { checkSecretPath } from './secret-path.ts';

/** Runs `hyper-publish publish --to-npm`. A dry run lists the packages and does not contact the registry. */
export async function mirrorToNpm(
  context: CommandContext,
  address: string,
  flags: { readonly tier?: string; readonly widen?: boolean; readonly tokenFile?: string; readonly dryRun?: boolean },
): Promise<void> {
  const { tokenFile, dryRun = false } = flags;
  if (flags.tier === undefined)
    throw new HyperSyncError(codes.invalidUsage, '--to-npm needs --tier, because an npm registry checks no licenses.', {
      hint: "Pass the tier of the registry's users. To upload every paid plugin and the SDK, pass --tier all.",
    });
  const tier = flags.tier.toLowerCase() === 'all' ? undefined : parseTier(flags.tier);
  if (tokenFile !== undefined) checkSecretPath('--token-file', tokenFile, codes.invalidSecretFile);
  const token = tokenFile === undefined ? null : await readCredentialFile(tokenFile);
  const workspace = await context.workspace();
  const body = { kind: 'npm-publication', registry: withoutCredentials(address), dryRun, ...(tier && { tier }) };
  if (dryRun) {
    const planned = await mirroredPackages(workspace, tier);
    const heading = `Dry run: nothing was sent. These would be published to ${body.registry} unless it has them:`;
    return context.console.result(
      { ...body, published: [], existing: [], planned },
      [heading, ...planned].join('\n  '),
    );
  }
  const { published, existing } = await publishToNpm(workspace, { address, token, tier, widen: flags.widen });
  const text = `Published ${published.length} packages; ${existing.length} already existed.`;
  context.console.result({ ...body, published, existing }, text);
}

async function mirroredPackages(workspace: Workspace, tier: TierId | undefined): Promise<readonly string[]> {
  const { paths, vendor } = workspace;
  const heads = readHeads(paths.tree);
  requirePublished(heads);
  const { artifacts } = await mirroredContent(workspace, readState(paths.tree, vendor), heads, tier);
  return [...artifacts.map(({ entry }) => `${entry.name}@${entry.version}`), METADATA_PACKAGE];
}

/** Removes everything before the last `@` of an address, because a password may contain any character. */
function withoutCredentials(address: string): string {
  return redact(address.replace(/^(\w+:\/\/)?.*@/s, '$1'));
}

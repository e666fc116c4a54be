/** @file Says what a rollback has not put back, or has brought back unasked. */
import type { Channel, LockFile } from '@hypersync/manifest';
import { newestCatalog } from '@hypersync/store';
import { unlessAbsent } from '@hypersync/trust';
import { anchorOf, type Context } from '../context.ts';
import type { Choice } from '../releases/choice.ts';
import { openGenerationCatalog } from '../releases/generation.ts';
import { suggest } from '../suggest.ts';
import { describeRevokedSigners } from './revoked-signers.ts';

/** @param lock The generation that is active again. */
export async function rollbackWarnings(
  context: Context,
  lock: LockFile,
  choice: Choice | null,
): Promise<readonly string[]> {
  const catalog = await newestCatalog({
    root: context.store.root,
    anchor: anchorOf(context),
    fs: context.environment.fs,
  });
  const signers = catalog && describeRevokedSigners(lock, catalog.policy);
  const channels = choice === null || choice.pin !== null ? [] : await channelsOf(context, lock);
  const warnings = signers === null ? [] : [`${signers}; to get new signatures, run: ${suggest(context, 'upgrade')}`];
  const [former] = channels;
  if (choice === null || former === undefined || channels.includes(choice.channel)) return warnings;
  const command = suggest(context, 'upgrade', '--channel', former);
  return [
    ...warnings,
    `this host still follows the channel ${choice.channel}; to follow ${former}, which had this release, run: ${command}`,
  ];
}

/** Lists the channels that offered a generation's release when it was written. */
async function channelsOf(context: Context, lock: LockFile): Promise<readonly string[]> {
  const { catalog, files } = await openGenerationCatalog(context, lock);
  const releases = files.has(`${lock.tier}.releases.json`) ? await unlessAbsent(catalog.releases?.(lock.tier)) : null;
  const offers = ({ release, rollout }: Channel): boolean =>
    [release, rollout?.release].includes(lock.manifest.release);
  return Object.entries(releases?.index.channels ?? {}).flatMap(([name, channel]) => (offers(channel) ? [name] : []));
}

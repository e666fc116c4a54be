/** @file Warns about what a rollback leaves unexpected: packages signed with revoked keys, or a changed channel. */
import type { LockFile } from '@hypersync/manifest';
import { type Context } from '../context.ts';
import type { Choice } from '../releases/choice.ts';
import { readHistory } from '../releases/history.ts';
import { suggest } from '../suggest.ts';
import { storedCatalog } from '../sources/revocations.ts';
import { describeRevokedSigners } from './revoked-signers.ts';

/**
 * Returns the warnings to print after a rollback.
 * @param lock The lock file of the generation that is active again.
 */
export async function rollbackWarnings(
  context: Context,
  lock: LockFile,
  choice: Choice | null,
): Promise<readonly string[]> {
  const catalog = await storedCatalog(context);
  const signers = catalog && describeRevokedSigners(lock, catalog.policy);
  const warnings = signers === null ? [] : [`${signers}; to get new signatures, run: ${suggest(context, 'upgrade')}`];
  const former = readHistory(context).channels.find(({ generation }) => generation >= lock.generation)?.channel;
  if (choice?.pin !== null || former === undefined || former === choice.channel) return warnings;
  // Naming only the channel would ask for its release, which may be the one that the host has just left.
  const command = suggest(context, 'upgrade', '--release', lock.manifest.release, '--channel', former);
  return [
    ...warnings,
    `this host still follows the channel ${choice.channel}; to follow ${former} again (with --offline BUNDLE if there is no network), run: ${command}`,
  ];
}

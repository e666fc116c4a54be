import type { KeyRecord } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';
import type { CommandContext } from './command.ts';

/** Warns about each license that a revoked key has signed and that has no successor, and returns their serials. */
export async function warnAboutReissues(
  context: CommandContext,
  workspace: Workspace,
  keys?: readonly KeyRecord[],
): Promise<readonly string[]> {
  const { ledgerWarnings, licensesToReissue } = await import('../licenses.ts');
  for (const warning of ledgerWarnings(workspace)) context.console.warning(warning);
  const licenses = licensesToReissue(workspace, keys);
  for (const { terms, key } of licenses) {
    context.console.warning(
      `License ${terms.serial} of ${terms.customer} is invalid without ${key}. Send the customer a new one from hyper-publish license issue.`,
    );
  }
  return licenses.map(({ terms }) => terms.serial);
}

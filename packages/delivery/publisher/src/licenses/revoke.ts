import type { Secret } from '@hypersync/registry-client';
import { changeCatalog, type ChangeOptions, type ChangeResult } from '../publication/change-catalog.ts';
import type { Workspace } from '../workspace.ts';
import { cleanName } from './customers.ts';
import { listLicenses, showLicense, type IssuedLicense } from './list.ts';

/** Revokes a license by publishing its serial number in the signed `license-keys.json`. */
export async function revokeLicense(
  workspace: Workspace,
  passphrase: Secret | null,
  serial: string,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeCatalog(workspace, passphrase, options, async (before) => {
    noteRemaining(workspace, showLicense(workspace, serial));
    const revokedSerials = [...new Set([...before.revokedSerials, serial])].sort();
    return { state: { ...before, revokedSerials }, artifacts: [] };
  });
}

/**
 * Names the customer's other valid licenses. A renewed license overlaps with its predecessor, so one revocation may not
 * end the customer's access.
 */
function noteRemaining(workspace: Workspace, { terms: { customer, serial } }: IssuedLicense): void {
  const others = listLicenses(workspace)
    .filter(({ terms, revoked }) => !revoked && terms.customer === customer && terms.expires > workspace.clock.now())
    .map(({ terms }) => terms.serial)
    .filter((other) => other !== serial);
  if (others.length > 0)
    workspace.onProgress({ step: 'note', detail: `${cleanName(customer)} still has ${others.join(', ')}` });
}

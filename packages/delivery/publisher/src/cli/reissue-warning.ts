import { readKeys, type KeyRecord } from '../keyring.ts';
import type { IssuedLicense } from '../licenses.ts';
import type { Workspace } from '../workspace.ts';
import type { CommandContext } from './command.ts';

/** Warns about each license that a revoked key has signed and that has no successor, and returns their serials. */
export async function warnAboutReissues(
  context: CommandContext,
  workspace: Workspace,
  keys?: readonly KeyRecord[],
): Promise<readonly string[]> {
  const { ledgerWarnings, licensesToReissue, reissueAdvice } = await import('../licenses.ts');
  for (const warning of ledgerWarnings(workspace)) context.console.warning(warning);
  const licenses = licensesToReissue(workspace, keys);
  for (const license of licenses) {
    const { terms, key, name } = license;
    context.console.warning(`License ${terms.serial} of ${name} is invalid without ${key}. ${reissueAdvice(license)}`);
  }
  return licenses.map(({ terms }) => terms.serial);
}

/** Warns if hosts refuse a token that is handed out, because it or its key is revoked. */
export async function warnIfRefused(
  context: CommandContext,
  workspace: Workspace,
  license: IssuedLicense,
): Promise<void> {
  const { hasRevokedKey, listLicenses, reissueAdvice, successorsOf } = await import('../licenses.ts');
  const refused = `Hosts refuse the token of ${license.terms.serial}, because`;
  if (license.revoked) {
    context.console.warning(`${refused} the license is revoked.`);
  } else if (hasRevokedKey(license, readKeys(workspace))) {
    const newest = successorsOf(license, listLicenses(workspace)).at(-1) ?? license;
    const superseded = newest === license ? '' : `It is superseded by ${newest.terms.serial}. `;
    const remedy = hasRevokedKey(newest, readKeys(workspace))
      ? reissueAdvice(newest)
      : `Export its successor: hyper-publish license export ${newest.terms.serial}`;
    const advice = superseded + remedy;
    context.console.warning(`${refused} its key ${license.key} is revoked. ${advice}`);
  }
}

/** @file Records the licenses that were issued after a backup, from the tokens that their customers hold. */
import { canonicalJsonBytes, LIMITS, readUserText } from '@hypersync/base';
import { parseLicenseKeys, verifyLicense } from '@hypersync/entitlement';
import { readKeys } from '../keyring.ts';
import { syncLedger } from '../licenses/ledger.ts';
import { isSerial, readToken, readRecords, storeLocally, unsharedRecords } from '../licenses/records.ts';
import { licenseKeys } from '../publication/release.ts';
import type { Workspace } from '../workspace.ts';
import { recoveryRefused } from './seen-metadata.ts';

/**
 * Verifies and stores each token, so that the license can be revoked and the customer's next one supersedes it.
 * @returns The serial numbers of the licenses that the workspace lacked.
 */
export async function importLicenses(workspace: Workspace, files: readonly string[]): Promise<readonly string[]> {
  const keys = parseLicenseKeys(canonicalJsonBytes(licenseKeys(workspace, readKeys(workspace), [])), 'the key list');
  const serials: string[] = [];
  for (const file of files) {
    const token = readUserText(file, LIMITS.licenseBytes).trim();
    const terms = { ...(await verifyLicense(token, keys)), vendor: workspace.vendor };
    if (!isSerial(terms.serial))
      throw recoveryRefused(
        `The serial number in ${file} is not one that hyper-publish issues.`,
        'Leave this file out.',
      );
    const known = readRecords(workspace).find((record) => record.terms.serial === terms.serial);
    if (known !== undefined && readToken(workspace, terms.serial) !== null) continue;
    storeLocally(workspace, { ...known, terms, key: keyIdOf(token) }, token);
    serials.push(terms.serial);
  }
  if (unsharedRecords(workspace).length > 0) await syncLedger(workspace);
  return serials;
}

/** Returns the ID of the key that signed a verified token. `verifyLicense` has found the key by this header field. */
export function keyIdOf(token: string): string {
  return (JSON.parse(Buffer.from(token.split('.')[0] ?? '', 'base64url').toString()) as { kid: string }).kid;
}

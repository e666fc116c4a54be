/** @file Records the licenses that were issued after a backup, from the tokens that their customers hold. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { canonicalJsonBytes, LIMITS, readUserText, toUtf8 } from '@hypersync/base';
import { parseLicenseKeys, verifyLicense } from '@hypersync/entitlement';
import { writeDurably } from '../durable-files.ts';
import { readKeys } from '../keyring.ts';
import { licenseKeys } from '../publication/release.ts';
import type { Workspace } from '../workspace.ts';
import { recoveryRefused } from './seen-metadata.ts';

/**
 * Verifies and stores each token, so that the license can be revoked and the customer's next one supersedes it.
 * @returns The serial numbers of those that were missing.
 */
export async function importLicenses(workspace: Workspace, files: readonly string[]): Promise<readonly string[]> {
  const keys = parseLicenseKeys(canonicalJsonBytes(licenseKeys(workspace, readKeys(workspace), [])), 'the key list');
  const serials: string[] = [];
  for (const file of files) {
    const token = readUserText(file, LIMITS.licenseBytes).trim();
    const terms = { ...(await verifyLicense(token, keys)), vendor: workspace.vendor };
    if (!/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/.test(terms.serial))
      throw recoveryRefused(
        `The serial number in ${file} is not one that hyper-publish issues.`,
        'Leave this file out.',
      );
    const path = join(workspace.paths.licenses, terms.serial);
    if (existsSync(`${path}.json`)) continue;
    const { kid } = JSON.parse(Buffer.from(token.split('.')[0] ?? '', 'base64url').toString()) as { kid: string };
    writeDurably(`${path}.jwt`, toUtf8(`${token}\n`), 0o600);
    writeDurably(`${path}.json`, canonicalJsonBytes({ terms, key: kid }));
    serials.push(terms.serial);
  }
  return serials;
}

/** @file Signs tokens and hands them out. */
import { readFileSync, statSync } from 'node:fs';
import { cannotWrite, codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { issueLicense, statesTerms, type LicenseTerms } from '@hypersync/entitlement';
import { writeDurably } from '../durable-files.ts';
import type { Keyring } from '../keyring.ts';
import type { Signer } from '../signer.ts';
import type { Workspace } from '../workspace.ts';
import { showLicense, type IssuedLicense } from './list.ts';
import { readToken, tokenDigest, type LicenseRecord } from './records.ts';

/** Signs license terms, and returns the token. */
export function signToken(terms: LicenseTerms, signer: Signer): Promise<string> {
  return issueLicense(terms, { kid: signer.id, sign: (message) => signer.sign(message) });
}

/** Reads a license's token, to send to the customer. */
export function licenseToken(workspace: Workspace, serial: string): string {
  const token = readToken(workspace, showLicense(workspace, serial).terms.serial);
  if (token !== null) return token;
  throw new HyperSyncError(codes.licenseNotFound, `The token of ${serial} is not in the workspace.`, {
    hint: `Restore it with hyper-publish license export ${serial}, which needs the passphrase.`,
  });
}

/**
 * Returns a license's token. A clone signs the recorded terms again, which gives the same token because Ed25519 is
 * deterministic.
 * @throws HS-1753 if the token does not state the recorded terms, which means that the record was altered.
 */
export async function recoverToken(workspace: Workspace, keyring: Keyring, license: LicenseRecord): Promise<string> {
  const { terms, key, digest } = license;
  const stored = readToken(workspace, terms.serial);
  const token = stored ?? (await signToken(terms, keyring.signer(key)));
  if (stored === null ? tokenDigest(token) === digest : statesTerms(stored, terms)) return token;
  throw new HyperSyncError(codes.licenseRecordDamaged, `The recorded terms of ${terms.serial} do not match its token.`);
}

/** Makes sure that a license's token is in `licenses/`, and copies it to `out`. It can be repeated. */
export async function exportToken(
  workspace: Workspace,
  keyring: Keyring,
  license: IssuedLicense,
  out: string | undefined,
): Promise<void> {
  const token = await recoverToken(workspace, keyring, license);
  refuseOverwrite(out, `${token}\n`);
  if (!pathExists(license.file)) writeDurably(license.file, toUtf8(`${token}\n`), 0o600);
  if (out !== undefined) copyToken(token, out, license.file);
}

/** Throws HS-1730 if a file has other content than `allowed`. */
export function refuseOverwrite(path: string | undefined, allowed = ''): void {
  if (path === undefined || !pathExists(path)) return;
  const present = statSync(path);
  if (present.isFile() && present.size <= allowed.length && ['', allowed].includes(readFileSync(path, 'utf8'))) return;
  throw new HyperSyncError(codes.outputExists, `${path} already exists, so no license was issued.`);
}

/** Writes a token to the file `out`. If that fails, the error points to the workspace's copy at `kept`. */
export function copyToken(token: string, out: string, kept: string): void {
  try {
    writeDurably(out, toUtf8(`${token}\n`), 0o600);
  } catch (cause) {
    throw cannotWrite(out, (cause as Error).cause, `The license was issued. Copy its token from ${kept}.`);
  }
}

import { codes, HyperSyncError } from '@hypersync/base';
import { readState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';
import { isSerial, readRecords, requireRecords, tokenPath, type LicenseRecord } from './records.ts';

/** An issued license. `file` is the path of its token, which is a credential. A clone lacks that file. */
export interface IssuedLicense extends LicenseRecord {
  readonly revoked: boolean;
  readonly file: string;
}

/** Lists the workspace's licenses, oldest first. */
export function listLicenses(workspace: Workspace): readonly IssuedLicense[] {
  const revoked = new Set(readState(workspace.paths.tree, workspace.vendor).revokedSerials);
  return readRecords(workspace).map((record) => {
    const { serial } = record.terms;
    return { ...record, revoked: revoked.has(serial), file: tokenPath(workspace, serial) };
  });
}

/**
 * Looks up a license by serial number.
 * @throws HS-1715 if it does not exist, or HS-1750 if the records are missing.
 */
export function showLicense(workspace: Workspace, serial: string): IssuedLicense {
  checkSerial(serial);
  requireRecords(workspace);
  const license = listLicenses(workspace).find(({ terms }) => terms.serial === serial);
  if (license !== undefined) return license;
  throw new HyperSyncError(codes.licenseNotFound, `There is no license with the serial ${serial}.`);
}

/** Throws HS-1715 unless a text can be a serial number. Serial numbers become file names. */
export function checkSerial(serial: string): void {
  if (isSerial(serial)) return;
  throw new HyperSyncError(
    codes.licenseNotFound,
    `${JSON.stringify(serial.slice(0, 40))} is not a valid serial number; use letters, digits, ".", "_" and "-".`,
  );
}

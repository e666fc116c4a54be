import { codes, HyperSyncError } from '@hypersync/base';
import type { LicenseTerms } from '@hypersync/entitlement';
import { readState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';
import {
  isSerial,
  readLedger,
  replacedSerials,
  requireRecords,
  tokenPath,
  type Ledger,
  type LicenseRecord,
} from './records.ts';

/** An issued license. `file` is the path of its token, which is a credential. A clone lacks that file. */
export interface IssuedLicense extends LicenseRecord {
  /** The customer's present name. `terms.customer` is the customer's ID. */
  readonly name: string;
  readonly revoked: boolean;
  readonly file: string;
  /** The unrevoked license that replaces this one, and when it starts to. */
  readonly replacedBy: { readonly serial: string; readonly from: number } | null;
}

/** Lists the workspace's licenses, oldest first. */
export function listLicenses(workspace: Workspace): readonly IssuedLicense[] {
  return licensesIn(workspace, readLedger(workspace), readState(workspace.paths.tree, workspace.vendor).revokedSerials);
}

/** Lists the licenses of a ledger. */
export function licensesIn(
  workspace: Workspace,
  ledger: Ledger,
  revokedSerials: readonly string[],
): readonly IssuedLicense[] {
  const revoked = new Set(revokedSerials);
  const names = new Map<string, string>();
  const replacements = new Map<string, LicenseTerms>();
  const behindRevoked = new Map<string, ReadonlySet<string>>();
  for (const record of ledger.licenses) {
    const { terms } = record;
    if (terms.name !== undefined) names.set(terms.customer, terms.name);
    // A replacement leads past a revoked license to those that it had replaced.
    const replaced = new Set(replacedSerials(record));
    for (const serial of replacedSerials(record)) behindRevoked.get(serial)?.forEach((one) => replaced.add(one));
    if (revoked.has(terms.serial)) behindRevoked.set(terms.serial, replaced);
    else for (const serial of replaced) replacements.set(serial, terms);
  }
  for (const { id, name } of ledger.customers ?? []) names.set(id, name);
  return ledger.licenses.map((record) => {
    const { serial, customer } = record.terms;
    const next = replacements.get(serial);
    return {
      ...record,
      name: names.get(customer) ?? customer,
      revoked: revoked.has(serial),
      file: tokenPath(workspace, serial),
      replacedBy: next?.customer === customer ? { serial: next.serial, from: next.notBefore } : null,
    };
  });
}

/**
 * Looks up a license by serial number.
 * @throws HS-1715 if it does not exist, or HS-1750 if the records are missing.
 */
export function showLicense(workspace: Workspace, serial: string): IssuedLicense {
  requireRecords(workspace);
  return findLicense(listLicenses(workspace), serial);
}

/** Like {@link showLicense}, for licenses that have been read. */
export function findLicense(all: readonly IssuedLicense[], serial: string): IssuedLicense {
  checkSerial(serial);
  const license = all.find(({ terms }) => terms.serial === serial);
  if (license !== undefined) return license;
  throw new HyperSyncError(codes.licenseNotFound, `There is no license with the serial ${serial}.`);
}

/** Lists the licenses of one customer. */
export function licensesOf(all: readonly IssuedLicense[], customer: string): readonly IssuedLicense[] {
  return all.filter(({ terms }) => terms.customer === customer);
}

/** Throws HS-1715 unless a text can be a serial number. Serial numbers become file names. */
export function checkSerial(serial: string): void {
  if (isSerial(serial)) return;
  throw new HyperSyncError(
    codes.licenseNotFound,
    `${JSON.stringify(serial.slice(0, 40))} is not a valid serial number; use letters, digits, ".", "_" and "-".`,
  );
}

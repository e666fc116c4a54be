import { graceEnd, NO_END } from '@hypersync/entitlement';
import type { Secret } from '@hypersync/registry-client';
import { changeCatalog, type ChangeOptions, type ChangeResult } from '../publication/change-catalog.ts';
import type { Workspace } from '../workspace.ts';
import { cleanName } from './customers.ts';
import { findLicense, licensesIn, licensesOf, type IssuedLicense } from './list.ts';
import { readLedger, requireRecords } from './records.ts';

/** Revokes a license by publishing its serial number in the signed `license-keys.json`. */
export async function revokeLicense(
  workspace: Workspace,
  passphrase: Secret | null,
  serial: string,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeCatalog(workspace, passphrase, options, async (before) => {
    requireRecords(workspace);
    const all = licensesIn(workspace, readLedger(workspace), before.revokedSerials);
    noteRemaining(workspace, findLicense(all, serial), all);
    if (before.revokedSerials.includes(serial)) return { state: before, artifacts: [], isRevocation: true };
    return {
      state: { ...before, revokedSerials: byLatestEnd([...before.revokedSerials, serial], all) },
      artifacts: [],
      isRevocation: true,
    };
  });
}

/**
 * Orders revocations by the end of their licenses, latest first. If they do not all fit into `license-keys.json`, that
 * file keeps the first ones, so it leaves out those that matter least.
 */
function byLatestEnd(serials: readonly string[], all: readonly IssuedLicense[]): readonly string[] {
  const ends = new Map(all.map(({ terms }) => [terms.serial, graceEnd(terms)]));
  // The record of a revoked license may be lost. Such a license probably has an end, which may be late.
  const endOf = (serial: string): number => ends.get(serial) ?? NO_END - 1;
  return serials.toSorted((a, b) => endOf(b) - endOf(a) || (a < b ? -1 : 1));
}

/**
 * Names the customer's other valid licenses. A renewed license overlaps with its predecessor, so one revocation may not
 * end the customer's access.
 */
function noteRemaining(workspace: Workspace, license: IssuedLicense, all: readonly IssuedLicense[]): void {
  const note = (detail: string): void => workspace.onProgress({ step: 'note', detail });
  const others = licensesOf(all, license.terms.customer)
    .filter((other) => other !== license && !other.revoked && other.terms.expires > workspace.clock.now())
    .map(({ terms }) => terms.serial);
  if (others.length > 0) note(`${cleanName(license.name)} still has ${others.join(', ')}`);
  if (license.replacedBy !== null)
    note(`whoever holds this token may already have fetched its successor ${license.replacedBy.serial}`);
}

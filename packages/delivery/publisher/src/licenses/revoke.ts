import { codes, HyperSyncError } from '@hypersync/base';
import { graceEnd, NO_END } from '@hypersync/entitlement';
import { parseTier, tierCovers } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { changeCatalog, type ChangeOptions, type ChangeResult } from '../publication/change-catalog.ts';
import type { Workspace } from '../workspace.ts';
import { cleanName } from './customers.ts';
import { findLicense, licensesIn, licensesOf, type IssuedLicense } from './list.ts';
import { readLedger, replacedSerials, requireRecords } from './records.ts';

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
    const license = findLicense(all, serial);
    if (!license.revoked) refuseUndoingDowngrade(license, all, workspace.clock.now());
    noteRemaining(workspace, license, all);
    const change = { artifacts: [], isRevocation: true, isRoutine: true };
    if (before.revokedSerials.includes(serial)) return { ...change, state: before };
    return { ...change, state: { ...before, revokedSerials: byLatestEnd([...before.revokedSerials, serial], all) } };
  });
}

/** A revoked license replaces nothing, so its revocation would bring back the earlier licenses and their terms. */
function refuseUndoingDowngrade(license: IssuedLicense, all: readonly IssuedLicense[], now: number): void {
  const { serial, customer, tier, nodes, notBefore } = license.terms;
  const own = licensesOf(all, customer);
  if (notBefore > now || own.some((other) => !other.revoked && replacedSerials(other).includes(serial))) return;
  const earlier = new Set(replacedSerials(license));
  for (const one of earlier)
    for (const other of replacedSerials(own.find(({ terms }) => terms.serial === one) ?? license)) earlier.add(other);
  const revived = own
    .filter(({ terms, revoked }) => earlier.has(terms.serial) && !revoked && graceEnd(terms) > now)
    .filter(
      ({ terms }) =>
        !tierCovers(parseTier(tier), parseTier(terms.tier)) || (nodes > 0 && (terms.nodes || Infinity) > nodes),
    )
    .map(({ terms }) => terms.serial);
  if (revived.length === 0) return;
  throw new HyperSyncError(
    codes.revocationUndoesDowngrade,
    `Revoking ${serial} would put the larger terms of ${revived.join(', ')} back in force. Nothing was revoked.`,
  );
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
    note(`anyone with this token may already have fetched its successor ${license.replacedBy.serial}`);
}

import { codes, HyperSyncError } from '@hypersync/base';
import { graceEnd } from '@hypersync/entitlement';
import type { Secret } from '@hypersync/registry-client';
import { openKeyring } from '../keyring.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { cleanName, resolveCustomers } from './customers.ts';
import { issueDraft, randomSerial, wholeSeconds } from './issue.ts';
import { withLedger } from './ledger.ts';
import { listLicenses, showLicense, type IssuedLicense } from './list.ts';
import { hasRevokedKey, isTrial, successorsOf } from './standing.ts';
import { exportToken, recoverToken } from './tokens.ts';

export interface RenewalRequest {
  readonly of: { readonly serial: string } | { readonly customer: string };
  /** The days to add. Defaults to the license's own term. */
  readonly days?: number | undefined;
  /** The serial number of the new license. Defaults to a random one. */
  readonly serial?: string | undefined;
  /** Renews a license even if another one has superseded it. */
  readonly force?: boolean | undefined;
  /** A file that also receives the token. */
  readonly out?: string | undefined;
}

export interface Renewal {
  readonly license: IssuedLicense;
  /** False if the license is the result of an earlier, equal request. */
  readonly changed: boolean;
}

/**
 * Issues a license with the terms of another. It is valid at once, and its days count from the other's expiry. A
 * repeated request returns the same license.
 * @throws HS-1751 if the license is revoked or superseded, or HS-1752 if the customer has several.
 */
export async function renewLicense(
  workspace: Workspace,
  passphrase: Secret,
  request: RenewalRequest,
): Promise<Renewal> {
  if (request.days !== undefined && request.days < 1)
    throw new HyperSyncError(codes.invalidLicenseTerms, 'A renewal must add at least 1 day.');
  return withLedger(workspace, async (add) => {
    const { of, out } = request;
    const keyring = openKeyring(workspace, passphrase);
    const all = listLicenses(workspace);
    const old = showLicense(workspace, 'serial' in of ? of.serial : serialToRenew(workspace, of.customer, all));
    const done = all.findLast(({ renews, revoked }) => !revoked && renews?.serial === old.terms.serial);
    if (request.force !== true) refuseReplaced(done ?? old, all);
    if (done !== undefined && !hasRevokedKey(done, keyring.records)) {
      refuseDifferent(done, request);
      await exportToken(workspace, keyring, done, out);
      return { license: done, changed: false };
    }
    if (old.revoked) throw revokedError(old);
    // Whoever can write to the ledger must not be able to choose the terms that are signed.
    await recoverToken(workspace, keyring, old);

    const now = wholeSeconds(workspace.clock.now());
    const term = request.days === undefined ? termOf(done ?? old) : request.days * DAY;
    const from = done?.renews?.from ?? continuation(workspace, old, term);
    const dates = { notBefore: Math.max(now, old.terms.notBefore), expires: from + term };
    const grant = { ...old.terms, ...dates, serial: request.serial ?? randomSerial() };
    const draft = { grant, trial: isTrial(old, all), renews: { serial: old.terms.serial, from }, out };
    return { license: await issueDraft(workspace, keyring, add, draft), changed: true };
  });
}

/** Returns the time from which a renewal counts. A customer is not charged for a lapse beyond the grace period. */
function continuation(workspace: Workspace, { terms }: IssuedLicense, term: number): number {
  const now = workspace.clock.now();
  if (now < graceEnd(terms) && now < terms.expires + term) return terms.expires;
  const detail = `${terms.serial} lapsed on ${day(terms.expires)}, so its renewal counts from today`;
  workspace.onProgress({ step: 'note', detail });
  return wholeSeconds(now);
}

/**
 * Chooses a customer's paid license. Until half of a renewal's term has passed, it chooses the license that was
 * renewed, so that a repeated job adds no second term.
 */
function serialToRenew(workspace: Workspace, customer: string, all: readonly IssuedLicense[]): string {
  const now = workspace.clock.now();
  const names = resolveCustomers(workspace, [customer]);
  const paid = all.filter((license) => names.includes(license.terms.customer) && !isTrial(license, all));
  const newest = paid.at(-1);
  if (newest === undefined) {
    throw new HyperSyncError(codes.licenseNotRenewable, `${cleanName(customer)} has only had trials.`, {
      hint: 'To extend a trial, name it by its serial number, which hyper-publish license show lists.',
    });
  }
  if (newest.revoked) throw revokedError(newest);

  const rivals = paid.filter((other) => !other.revoked && other.terms.expires > now && !hasSameRights(other, newest));
  if (rivals.length > 0) {
    const listed = [...rivals, newest].map(
      ({ terms }) => `${terms.serial} (${terms.tier}, until ${day(terms.expires)})`,
    );
    const message = `${cleanName(customer)} has licenses with different terms: ${listed.join(', ')}.`;
    throw new HyperSyncError(codes.licenseAmbiguous, message);
  }
  const { renews, terms } = newest;
  return renews !== undefined && now < renews.from + termOf(newest) / 2 ? renews.serial : terms.serial;
}

/** The renewal of a superseded license would restore the rights that its successor removed. */
function refuseReplaced(license: IssuedLicense, all: readonly IssuedLicense[]): void {
  const successor = successorsOf(license, all).at(-1)?.terms.serial;
  if (successor === undefined) return;
  throw new HyperSyncError(codes.licenseNotRenewable, `${license.terms.serial} is superseded by ${successor}.`, {
    hint: `Name ${successor} instead. If the customer uses both, on different hosts, add --force.`,
  });
}

function refuseDifferent(done: IssuedLicense, { days, serial }: RenewalRequest): void {
  const { terms } = done;
  const isSameTerm = days === undefined || days * DAY === termOf(done);
  if (isSameTerm && (serial === undefined || serial === terms.serial)) return;
  const message = `The license was already renewed as ${terms.serial}, until ${day(terms.expires)}.`;
  throw new HyperSyncError(codes.licenseNotRenewable, message, {
    hint: `To add another term, name ${terms.serial} as the license to renew.`,
  });
}

function revokedError({ terms }: IssuedLicense): HyperSyncError {
  const message = `License ${terms.serial} of ${cleanName(terms.customer)} is revoked.`;
  return new HyperSyncError(codes.licenseNotRenewable, message, {
    hint: 'Issue a new license, or name one that is not revoked by its serial number.',
  });
}

function hasSameRights({ terms: a }: IssuedLicense, { terms: b }: IssuedLicense): boolean {
  return a.customer === b.customer && a.tier === b.tier && a.nodes === b.nodes;
}

/** Returns the time that a license was sold for, in ms. It excludes the overlap with the license that it renews. */
function termOf({ terms, renews }: IssuedLicense): number {
  return terms.expires - (renews?.from ?? terms.notBefore);
}

function day(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}

import { codes, HyperSyncError } from '@hypersync/base';
import { graceEnd } from '@hypersync/entitlement';
import type { Secret } from '@hypersync/registry-client';
import { newestSigner, openKeyring, type Keyring } from '../keyring.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { issueDraft, randomSerial, wholeSeconds } from './issue.ts';
import { withLedger, type AddRecord } from './ledger.ts';
import { listLicenses, showLicense, type IssuedLicense } from './list.ts';
import { requirePaidLicense, revokedError } from './paid-license.ts';
import { hasRevokedKey, isTrial, successorsOf } from './relations.ts';
import { contractOf, expiryDay, latestIssue, renewalChainOf, termOf } from './terms.ts';
import { exportToken, recoverToken } from './tokens.ts';

/** The license to renew, and the terms of the license renewal. */
export interface RenewalRequest {
  readonly of: { readonly serial: string } | { readonly customer: string };
  /** The days to add, or 0 to sign the same terms again. Defaults to the term that was first issued. */
  readonly days?: number | undefined;
  /** The serial number of the new license. Defaults to a random one. */
  readonly serial?: string | undefined;
  /** Renews a license even if another one has superseded it. */
  readonly force?: boolean | undefined;
  /** A file that also receives the token. */
  readonly out?: string | undefined;
}

/** The result of a license renewal. */
export interface Renewal {
  readonly license: IssuedLicense;
  /** False if the license is the result of an earlier, equal request. */
  readonly changed: boolean;
}

/** A request, with the open license ledger and keys. */
interface Job {
  readonly workspace: Workspace;
  readonly keyring: Keyring;
  readonly add: AddRecord;
  readonly all: readonly IssuedLicense[];
  readonly request: RenewalRequest;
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
  const { of, days } = request;
  if (days !== undefined && days < 0)
    throw new HyperSyncError(codes.invalidLicenseTerms, 'A renewal cannot shorten a license.');
  return withLedger(workspace, async (add) => {
    const keyring = openKeyring(workspace, passphrase);
    const all = listLicenses(workspace);
    const job = { workspace, keyring, add, all, request };
    const named =
      'serial' in of
        ? latestIssue(showLicense(workspace, of.serial), all)
        : requirePaidLicense(workspace, of.customer, all);
    const term = days === undefined ? termOf(contractOf(named, all)) : days * DAY;
    const done = findRepeated(job, named, term);
    const current = done !== undefined && 'serial' in of ? latestIssue(done, all) : named;
    if (current.revoked) throw revokedError(current, all);
    if (request.force !== true) refuseReplaced(current, all);
    if (done === undefined) return term === 0 ? reissue(job, current) : extend(job, current, term);

    if (hasRevokedKey(current, keyring.records)) {
      refuseDifferent(done, current, { days });
      return reissue(job, current);
    }
    refuseDifferent(done, current, request);
    await exportToken(workspace, keyring, current, request.out);
    return { license: current, changed: false };
  });
}

/**
 * Finds the license renewal that has already answered a request, so that a repeated job adds no second term. If the
 * request names a customer, any renewed license with at least this term counts, until half of its term has passed.
 */
function findRepeated(job: Job, license: IssuedLicense, term: number): IssuedLicense | undefined {
  const { workspace, keyring, all, request } = job;
  if (term === 0) {
    const isReissued = termOf(license) === 0 && license.key === newestSigner(keyring, 'licenses').id;
    return isReissued ? license : undefined;
  }
  if ('serial' in request.of)
    return all.findLast(({ renews, revoked }) => !revoked && renews?.serial === license.terms.serial);
  const last = renewalChainOf(license, all).find((one) => termOf(one) >= term);
  return last?.renews !== undefined && workspace.clock.now() < last.renews.from + termOf(last) / 2 ? last : undefined;
}

/** Signs the terms of a license with the current key, under a new serial number. */
async function reissue({ workspace, keyring, add, request }: Job, old: IssuedLicense): Promise<Renewal> {
  // Write access to the license records must not be enough to choose the terms that are signed.
  await recoverToken(workspace, keyring, old);
  const { serial, expires, sequence, trial } = old.terms;
  const grant = { ...old.terms, serial: request.serial ?? randomSerial() };
  const place = { sequence, ...(trial !== undefined && { trial }) };
  const draft = { grant, place, renews: { serial, from: expires }, out: request.out };
  return { license: await issueDraft(workspace, keyring, add, draft), changed: true };
}

async function extend(
  { workspace, keyring, add, all, request }: Job,
  old: IssuedLicense,
  term: number,
): Promise<Renewal> {
  // This verifies that the recorded terms are the signed terms, as `reissue` does.
  await recoverToken(workspace, keyring, old);
  if (request.days === undefined) {
    const contract = contractOf(old, all);
    await recoverToken(workspace, keyring, contract);
    const detail = `adding the ${Math.round(term / DAY)}-day term of ${contract.terms.serial}; --extend-by sets another`;
    workspace.onProgress({ step: 'note', detail });
  }

  const now = wholeSeconds(workspace.clock.now());
  const from = continuation(workspace, old, term);
  const dates = { notBefore: Math.max(now, old.terms.notBefore), expires: from + term };
  const grant = { ...old.terms, ...dates, serial: request.serial ?? randomSerial() };
  const draft = { grant, trial: isTrial(old, all), renews: { serial: old.terms.serial, from }, out: request.out };
  return { license: await issueDraft(workspace, keyring, add, draft), changed: true };
}

/**
 * Returns the time from which a license renewal counts. A customer is not charged for a lapse beyond the grace period.
 */
function continuation(workspace: Workspace, old: IssuedLicense, term: number): number {
  const { terms } = old;
  const now = workspace.clock.now();
  if (now < graceEnd(terms) && now < terms.expires + term) return terms.expires;
  const detail = `${terms.serial} lapsed on ${expiryDay(old)}, so its renewal counts from today`;
  workspace.onProgress({ step: 'note', detail });
  return wholeSeconds(now);
}

/** Refuses to renew a superseded license, which would restore the rights that its successor removed. */
function refuseReplaced(license: IssuedLicense, all: readonly IssuedLicense[]): void {
  const successor = successorsOf(license, all).at(-1)?.terms.serial;
  if (successor === undefined) return;
  throw new HyperSyncError(codes.licenseNotRenewable, `${license.terms.serial} is superseded by ${successor}.`, {
    hint: `Name ${successor} instead. If the customer uses both, on different hosts, add --force.`,
  });
}

function refuseDifferent(done: IssuedLicense, current: IssuedLicense, { days, serial }: Partial<RenewalRequest>): void {
  const { terms } = current;
  const isSameTerm = days === undefined || days * DAY === termOf(done);
  if (isSameTerm && (serial === undefined || [done.terms.serial, terms.serial].includes(serial))) return;
  const message = `The license was already renewed as ${terms.serial}, until ${expiryDay(current)}.`;
  throw new HyperSyncError(codes.licenseNotRenewable, message, {
    hint: `To add another term, name ${terms.serial} as the license to renew.`,
  });
}

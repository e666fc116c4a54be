import { codes, HyperSyncError } from '@hypersync/base';
import { graceEnd, hasEnd } from '@hypersync/entitlement';
import type { Secret } from '@hypersync/registry-client';
import { newestSigner, openKeyring, type Keyring } from '../keyring.ts';
import { publishSuccessor } from '../successors/publish.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { checkedExpiry, issueDraft, randomSerial, wholeSeconds } from './issue.ts';
import { withLedger, type OpenLedger } from './ledger.ts';
import { findLicense, type IssuedLicense } from './list.ts';
import { requirePaidLicense, revokedError } from './paid-license.ts';
import { replacedSerials } from './records.ts';
import { hasRevokedKey, isNeededUntil, isTrial, successorsOf } from './relations.ts';
import {
  addTerm,
  chainOf,
  contractOf,
  contractTerm,
  dayOf,
  endPhrase,
  latestIssue,
  termOf,
  type Term,
} from './terms.ts';
import { exportToken, recoverToken } from './tokens.ts';

/** The license to renew, and the terms of the license renewal. */
export interface RenewalRequest {
  readonly of: { readonly serial: string } | { readonly customer: string };
  /** The days to add, or 0 to sign the same terms again. Defaults to the term that was first issued. */
  readonly days?: number | undefined;
  /** The new expiry, in ms since the Unix epoch, instead of `days`. */
  readonly expires?: number | undefined;
  /** The serial number of the new license. Defaults to a random one. */
  readonly serial?: string | undefined;
  /** Renews a license even if another one has superseded it. */
  readonly force?: boolean | undefined;
  /** A file that also receives the token. */
  readonly out?: string | undefined;
}

/** The result of a license renewal or change. */
export interface Renewal {
  readonly license: IssuedLicense;
  /** False if the license is the result of an earlier, equal request. */
  readonly changed: boolean;
}

/** A request, with the open license ledger and keys. */
interface Job {
  readonly workspace: Workspace;
  readonly keyring: Keyring;
  readonly ledger: OpenLedger;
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
  const renewal = await withLedger(workspace, async (ledger) => {
    const keyring = openKeyring(workspace, passphrase);
    const { all } = ledger;
    const job = { workspace, keyring, ledger, request };
    const named =
      'serial' in of
        ? latestIssue(findLicense(all, of.serial), all)
        : requirePaidLicense(workspace, of.customer, all, 'renew');
    const term = days === undefined ? contractTerm(contractOf(named, all)) : { ms: days * DAY };
    const done = findRepeated(job, named, term);
    const current = done !== undefined && 'serial' in of ? latestIssue(done, all) : named;
    if (current.revoked) throw revokedError(current, all);
    refuseReplaced(job, current);
    if (done === undefined) return days === 0 ? reissue(job, current) : extend(job, current, term);

    if (hasRevokedKey(current, keyring.records)) {
      refuseDifferent(done, current, { days, expires: request.expires });
      return reissue(job, current);
    }
    refuseDifferent(done, current, request);
    await exportToken(workspace, keyring, current, request.out);
    return { license: current, changed: false };
  });
  await publishSuccessor(workspace, passphrase, renewal.license);
  return renewal;
}

/**
 * Finds the license renewal that has already answered a request, so that a repeated job adds no second term. If the
 * request names a customer, any renewed license with at least this term counts, until half of its term has passed.
 */
function findRepeated(job: Job, license: IssuedLicense, term: Term): IssuedLicense | undefined {
  const { workspace, keyring, ledger, request } = job;
  if (request.days === 0) {
    const isReissued = license.renews !== undefined && termOf(license) === 0;
    return isReissued && license.key === newestSigner(keyring, 'licenses').id ? license : undefined;
  }
  if (request.expires === license.terms.expires) return license;
  if ('serial' in request.of)
    return ledger.all.findLast(({ renews, revoked }) => !revoked && renews?.serial === license.terms.serial);
  if (request.expires !== undefined) return undefined;
  const last = chainOf(license, ledger.all).find(
    ({ renews, terms }) => renews !== undefined && terms.expires >= addTerm(renews.from, term),
  );
  return last?.renews !== undefined && workspace.clock.now() < last.renews.from + termOf(last) / 2 ? last : undefined;
}

/**
 * Signs the terms of a license with the current key, under a new serial number. If a change is pending, the new license
 * ends when that starts, because the changed license does not replace it.
 */
async function reissue({ workspace, keyring, ledger, request }: Job, old: IssuedLicense): Promise<Renewal> {
  // Write access to the license records must not be enough to choose the terms that are signed.
  await recoverToken(workspace, keyring, old);
  const { serial, sequence, trial } = old.terms;
  const expires = Math.min(old.terms.expires, old.replacedBy?.from ?? Infinity);
  const grant = { ...old.terms, expires, serial: request.serial ?? randomSerial() };
  const place = { sequence, ...(trial !== undefined && { trial }) };
  const reissuedBefore = ledger.all
    .filter(({ terms }) => replacedSerials(old).includes(terms.serial))
    .map((earlier) => latestIssue(earlier, ledger.all))
    .filter((earlier) => earlier !== old && earlier.replacedBy === null);
  const replaces = [old, ...reissuedBefore].map(({ terms }) => terms.serial);
  const draft = { grant, name: old.name, place, renews: { serial, from: expires }, replaces, out: request.out };
  return { license: await issueDraft(workspace, keyring, ledger, draft), changed: true };
}

async function extend({ workspace, keyring, ledger, request }: Job, old: IssuedLicense, term: Term): Promise<Renewal> {
  const { serial } = old.terms;
  if (!hasEnd(old.terms)) {
    throw new HyperSyncError(codes.licenseNotRenewable, `${serial} has no end, so it needs no renewal.`, {
      hint: 'To change its tier, run hyper-publish license change SERIAL --tier TIER. For its node limit, pass --nodes.',
    });
  }
  if (request.expires !== undefined && request.expires < old.terms.expires)
    throw new HyperSyncError(
      codes.invalidLicenseTerms,
      `A renewal cannot shorten ${serial}, which runs ${endPhrase(old)}.`,
    );
  // This verifies that the recorded terms are the signed terms, as `reissue` does.
  await recoverToken(workspace, keyring, old);
  if (request.days === undefined && request.expires === undefined) {
    const contract = contractOf(old, ledger.all);
    await recoverToken(workspace, keyring, contract);
    const length = 'ms' in term ? `${Math.round(term.ms / DAY)}-day` : `${term.months}-month`;
    const detail = `adding the ${length} term of ${contract.terms.serial}; --extend-by sets another`;
    workspace.onProgress({ step: 'note', detail });
  }

  const now = wholeSeconds(workspace.clock.now());
  const from = request.expires === undefined ? continuation(workspace, old, term) : old.terms.expires;
  const dates = {
    notBefore: Math.max(now, old.terms.notBefore),
    expires: checkedExpiry(request.expires ?? addTerm(from, term)),
  };
  const grant = { ...old.terms, ...dates, serial: request.serial ?? randomSerial() };
  const links = { renews: { serial, from }, replaces: [serial] };
  const draft = { grant, name: old.name, trial: isTrial(old, ledger.all), ...links, out: request.out };
  return { license: await issueDraft(workspace, keyring, ledger, draft), changed: true };
}

/**
 * Returns the time from which a license renewal counts. A customer is not charged for a lapse beyond the grace period.
 */
function continuation(workspace: Workspace, { terms }: IssuedLicense, term: Term): number {
  const now = workspace.clock.now();
  if (now < graceEnd(terms) && now < addTerm(terms.expires, term)) return terms.expires;
  const detail = `${terms.serial} lapsed on ${dayOf(terms.expires)}, so its renewal counts from today`;
  workspace.onProgress({ step: 'note', detail });
  return wholeSeconds(now);
}

/** Refuses to renew a replaced or superseded license, which would restore the rights that its successor removed. */
function refuseReplaced({ workspace, ledger, request }: Job, license: IssuedLicense): void {
  const { serial } = license.terms;
  const successors = successorsOf(license, ledger.all)
    .filter((next) => request.days !== 0 || !isNeededUntil(next, license, workspace.clock.now()))
    .map(({ terms }) => terms.serial);
  const isReplaced = successors.some((one) => one === license.replacedBy?.serial);
  if (successors.length === 0 || (request.force === true && !isReplaced)) return;
  const successor = isReplaced ? license.replacedBy?.serial : successors.at(-1);
  const message = `${serial} is ${isReplaced ? 'replaced' : 'superseded'} by ${successor}.`;
  throw new HyperSyncError(codes.licenseNotRenewable, message, {
    hint: `Name ${successor} instead.${isReplaced ? '' : ' If the customer uses both, on different hosts, add --force.'}`,
  });
}

function refuseDifferent(done: IssuedLicense, current: IssuedLicense, request: Partial<RenewalRequest>): void {
  const { terms } = current;
  const { days, expires = terms.expires, serial = terms.serial } = request;
  const isSameTerm = (days === undefined || days * DAY === termOf(done)) && expires === terms.expires;
  if (isSameTerm && [done.terms.serial, terms.serial].includes(serial)) return;
  const message = `The license was already renewed as ${terms.serial}, ${endPhrase(current)}.`;
  throw new HyperSyncError(codes.licenseNotRenewable, message, {
    hint: `To add another term, name ${terms.serial} as the license to renew.`,
  });
}

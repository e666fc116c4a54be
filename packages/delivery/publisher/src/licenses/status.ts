/** @file The licenses' part of `hyper-publish status`. */
import { isTracked } from '../clone/git.ts';
import { daysUntil, expiryPhrase, type RoleExpiry } from '../expiry.ts';
import { hasKeyList } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';
import { cleanName } from './customers.ts';
import { listLicenses, type IssuedLicense } from './list.ts';
import { lacksRecords, unsharedRecords } from './records.ts';
import { isTrial, licensesToReissue, reissueAdvice, successorsOf } from './relations.ts';
import { isReissueOf } from './terms.ts';

/** How long before its expiry a license is reported as due, in days. */
const WARNING_DAYS = 30;

/** When a license expires. One in its grace period is `expired`; `superseded` means that a newer one takes over. */
export interface LicenseExpiry extends Pick<RoleExpiry, 'expires' | 'daysLeft'> {
  readonly serial: string;
  readonly customer: string;
  readonly tier: string;
  readonly state: RoleExpiry['state'] | 'revoked' | 'superseded';
  readonly trial?: true;
}

/** Lists the expiry and state of every issued license, oldest first. */
export function licenseExpiries(workspace: Workspace): readonly LicenseExpiry[] {
  return listLicenses(workspace).map((license, _, all) => licenseExpiry(license, all, workspace.clock.now()));
}

/** Says which licenses need attention. A trial that has ended needs none. */
export function licenseWarnings(workspace: Workspace, expiries: readonly LicenseExpiry[]): readonly string[] {
  const invalid = hasKeyList(workspace) ? licensesToReissue(workspace) : [];
  return [
    ...ledgerWarnings(workspace),
    ...invalid.map((license) => `${subject(license.terms)} is signed by a revoked key. ${reissueAdvice(license)}`),
    ...expiries
      .filter(({ state, trial }) => state === 'due' || (state === 'expired' && trial !== true))
      .map((license) => `${subject(license)} ${expiryPhrase(license)}.`),
  ];
}

/** Warns if this workspace or its clones cannot see every license. */
export function ledgerWarnings(workspace: Workspace): readonly string[] {
  if (lacksRecords(workspace))
    return [
      'This checkout has no license records, so it cannot list any license. Run hyper-publish license sync in the workspace that issued them, and commit tree/.',
    ];
  if (unsharedRecords(workspace).length === 0 || !isTracked(workspace)) return [];
  return ['Clones cannot see some of the licenses. Run hyper-publish license sync, and commit tree/.'];
}

function subject({ serial, customer, trial }: { serial: string; customer: string; trial?: boolean }): string {
  return `The ${trial === true ? 'trial' : 'license'} ${serial} of ${cleanName(customer)}`;
}

function licenseExpiry(license: IssuedLicense, all: readonly IssuedLicense[], now: number): LicenseExpiry {
  const { serial, customer, tier, expires } = license.terms;
  const daysLeft = daysUntil(expires, now);
  const kind = isTrial(license, all) ? ({ trial: true } as const) : {};
  const facts = { serial, customer, tier, expires: new Date(expires).toISOString(), daysLeft, ...kind };
  if (license.revoked) return { ...facts, state: 'revoked' };
  if (successorsOf(license, all).some((next) => next.terms.expires > expires || isReissueOf(next, license)))
    return { ...facts, state: 'superseded' };
  if (expires <= now) return { ...facts, state: 'expired' };
  return { ...facts, state: daysLeft < WARNING_DAYS ? 'due' : 'valid' };
}

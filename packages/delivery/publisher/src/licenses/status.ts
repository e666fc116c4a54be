/** @file The licenses' part of `hyper-publish status`. */
import { expiryOf, hasEnd } from '@hypersync/entitlement';
import { isTracked } from '../clone/git.ts';
import { daysUntil, expiryPhrase, type RoleExpiry } from '../expiry.ts';
import { hasKeyList } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';
import { cleanName } from './customers.ts';
import { listLicenses, type IssuedLicense } from './list.ts';
import { lacksRecords, unsharedRecords } from './records.ts';
import { isTrial, licensesToReissue, reissueAdvice, succeeds } from './relations.ts';

/** How long before its expiry a license is reported as due, in days. */
const WARNING_DAYS = 30;

/** The number of licenses above which `status` gives counts instead of a line for each. */
export const MAX_LISTED = 20;

/** When a license expires. One in its grace period is `expired`; `superseded` means that a newer one takes over. */
export interface LicenseExpiry {
  readonly serial: string;
  /** The customer's ID. */
  readonly customer: string;
  readonly name: string;
  readonly tier: string;
  /** Null if the license has no end, like `daysLeft`. */
  readonly expires: string | null;
  readonly daysLeft: number | null;
  readonly state: RoleExpiry['state'] | 'revoked' | 'superseded';
  readonly trial?: true;
}

/** Lists the expiry and state of every issued license, oldest first. */
export function licenseExpiries(workspace: Workspace): readonly LicenseExpiry[] {
  const all = listLicenses(workspace);
  const now = workspace.clock.now();
  const stateOf = licenseStates(all, now);
  return all.map((license) => {
    const { terms, name } = license;
    const { serial, customer, tier } = terms;
    const daysLeft = hasEnd(terms) ? daysUntil(terms.expires, now) : null;
    return { serial, customer, name, tier, expires: expiryOf(terms), daysLeft, ...stateOf(license) };
  });
}

/** Returns a function that gives the state of any of these licenses. */
export function licenseStates(
  all: readonly IssuedLicense[],
  now: number,
): (license: IssuedLicense) => Pick<LicenseExpiry, 'state' | 'trial'> {
  const byCustomer = Map.groupBy(all, ({ terms }) => terms.customer);
  const lastEnds = new Map<string, number>();
  for (const { terms, revoked } of all)
    if (!revoked) lastEnds.set(terms.customer, Math.max(terms.expires, lastEnds.get(terms.customer) ?? 0));

  const stateOf = (license: IssuedLicense, own: readonly IssuedLicense[]): LicenseExpiry['state'] => {
    const { customer, expires } = license.terms;
    if (license.revoked) return 'revoked';
    const outlasts = (next: IssuedLicense): boolean => next.terms.expires > expires && succeeds(next, license, own);
    if (license.replacedBy !== null || (expires !== lastEnds.get(customer) && own.findLast(outlasts)))
      return 'superseded';
    if (expires <= now) return 'expired';
    return daysUntil(expires, now) < WARNING_DAYS ? 'due' : 'valid';
  };
  return (license) => {
    const own = byCustomer.get(license.terms.customer) ?? [];
    return { ...(isTrial(license, own) && { trial: true }), state: stateOf(license, own) };
  };
}

/** Says which licenses need attention. A trial that has ended needs none. */
export function licenseWarnings(workspace: Workspace, expiries: readonly LicenseExpiry[]): readonly string[] {
  const invalid = hasKeyList(workspace) ? licensesToReissue(workspace) : [];
  const each = (licenses: readonly LicenseExpiry[], what: string, filter: string): readonly string[] =>
    licenses.length > MAX_LISTED
      ? [`${licenses.length} licenses ${what}. List them with hyper-publish license list ${filter}`]
      : licenses.map((license) => `${subject(license)} ${licenseExpiryPhrase(license)}.`);
  const due = expiries.filter(({ state }) => state === 'due');
  const expired = expiries.filter(({ state, trial }) => state === 'expired' && trial !== true);
  return [
    ...ledgerWarnings(workspace),
    ...invalid.map(
      (one) => `${subject({ ...one.terms, name: one.name })} is signed by a revoked key. ${reissueAdvice(one)}`,
    ),
    ...each(due, 'expire soon', `--expires-within ${WARNING_DAYS}d`),
    ...each(expired, 'have expired', '--expired'),
  ];
}

/** Says when a license expires or expired. */
export function licenseExpiryPhrase({ expires, daysLeft }: LicenseExpiry): string {
  return expires === null || daysLeft === null ? 'no end' : expiryPhrase({ expires, daysLeft });
}

/** Warns if this workspace or its clones cannot see every license. */
export function ledgerWarnings(workspace: Workspace): readonly string[] {
  if (lacksRecords(workspace))
    return [
      'This checkout has no license records, so it cannot list any license. Run hyper-publish license sync in the workspace that issued them, and commit tree/.',
    ];
  if (!isTracked(workspace) || unsharedRecords(workspace).length === 0) return [];
  return ['Clones cannot see some of the licenses. Run hyper-publish license sync, and commit tree/.'];
}

function subject({ serial, name, trial }: { serial: string; name: string; trial?: boolean }): string {
  return `The ${trial === true ? 'trial' : 'license'} ${serial} of ${cleanName(name)}`;
}

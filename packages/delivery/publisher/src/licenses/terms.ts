/** @file Follows a license through its renewals and changes. `all` is ordered as `listLicenses` returns it. */
import { hasEnd } from '@hypersync/entitlement';
import { DAY } from '../tree/tuf-author.ts';
import type { IssuedLicense } from './list.ts';

/** The length of a contract. One that runs from a date to the day before a later month's same date counts in months. */
export type Term = { readonly months: number } | { readonly ms: number };

/** The precision of a license's times. A license that ends on a date expires this long before the next midnight. */
export const SECOND = 1000;

/** Returns the time that a license was sold for, in ms. It excludes the overlap with the license that it continues. */
export function termOf({ terms, renews, changes }: IssuedLicense): number {
  return changes === undefined ? terms.expires - (renews?.from ?? terms.notBefore) : 0;
}

/** Returns the term by which a contract is renewed, given its first license. */
export function contractTerm(contract: IssuedLicense): Term {
  const { notBefore, expires } = contract.terms;
  if ((expires + SECOND) % DAY !== 0) return { ms: termOf(contract) };
  const [first, next] = [new Date(notBefore), new Date(expires + SECOND)];
  const months = (next.getUTCFullYear() - first.getUTCFullYear()) * 12 + next.getUTCMonth() - first.getUTCMonth();
  return first.getUTCDate() === next.getUTCDate() ? { months } : { ms: Math.ceil(termOf(contract) / DAY) * DAY };
}

/** Returns the expiry that lies one term after another. */
export function addTerm(expires: number, term: Term): number {
  if ('ms' in term) return expires + term.ms;
  const next = new Date(expires + SECOND);
  return next.setUTCMonth(next.getUTCMonth() + term.months) - SECOND;
}

/** Lists a license and the earlier licenses that it renews or changes, directly or not, newest first. */
export function chainOf(license: IssuedLicense, all: readonly IssuedLicense[]): readonly IssuedLicense[] {
  const own = all.filter(({ terms }) => terms.customer === license.terms.customer);
  const bySerial = new Map(own.map((one) => [one.terms.serial, one]));
  const chain = new Set([license]);
  for (const { renews, changes } of chain) {
    const earlier = bySerial.get(renews?.serial ?? changes ?? '');
    if (earlier !== undefined) chain.add(earlier);
  }
  return [...chain];
}

/**
 * Returns the first license in a chain. Its term is taken to be the contract's term, even if later licenses have added
 * other terms.
 */
export function contractOf(license: IssuedLicense, all: readonly IssuedLicense[]): IssuedLicense {
  return chainOf(license, all).at(-1) ?? license;
}

/** Follows a license's replacements that have started by `time`, and returns the last one, or else the license. */
export function latestReplacement(
  license: IssuedLicense,
  bySerial: ReadonlyMap<string, IssuedLicense>,
  time = Infinity,
): IssuedLicense {
  const chain = new Set([license]);
  for (const { replacedBy } of chain) {
    const next = replacedBy !== null && replacedBy.from <= time ? bySerial.get(replacedBy.serial) : undefined;
    if (next !== undefined) chain.add(next);
  }
  return [...chain].at(-1) ?? license;
}

/** Checks whether a license is another one signed again, with nothing added. */
export function isReissueOf(license: IssuedLicense, { terms }: IssuedLicense): boolean {
  return license.renews?.serial === terms.serial && termOf(license) === 0;
}

/** Returns the last unrevoked reissue of a license, or else the license. */
export function latestIssue(license: IssuedLicense, all: readonly IssuedLicense[]): IssuedLicense {
  return all.reduce((latest, other) => (!other.revoked && isReissueOf(other, latest) ? other : latest), license);
}

/** Returns the UTC date of a time, such as `2027-01-31`. */
export function dayOf(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}

/** Returns `until 2027-01-31` or `no end`. */
export function endPhrase({ terms }: IssuedLicense): string {
  return hasEnd(terms) ? `until ${dayOf(terms.expires)}` : 'no end';
}

/** @file Follows a license through its license renewals. `all` is ordered as `listLicenses` returns it. */
import type { IssuedLicense } from './list.ts';

/** Returns the time that a license was sold for, in ms. It excludes the overlap with the license that it renews. */
export function termOf({ terms, renews }: IssuedLicense): number {
  return terms.expires - (renews?.from ?? terms.notBefore);
}

/** Lists a license and the earlier licenses that it renews, directly or not, newest first. */
export function renewalChainOf(license: IssuedLicense, all: readonly IssuedLicense[]): readonly IssuedLicense[] {
  const chain = new Set([license]);
  for (const { renews } of chain) {
    const earlier = all.find(({ terms }) => terms.serial === renews?.serial);
    if (earlier !== undefined) chain.add(earlier);
  }
  return [...chain];
}

/**
 * Returns the first license in a chain of license renewals. Its term is taken to be the contract's term, even if later
 * licenses have added other terms.
 */
export function contractOf(license: IssuedLicense, all: readonly IssuedLicense[]): IssuedLicense {
  return renewalChainOf(license, all).at(-1) ?? license;
}

/** Checks whether a license is another one signed again, with nothing added. */
export function isReissueOf(license: IssuedLicense, { terms }: IssuedLicense): boolean {
  return license.renews?.serial === terms.serial && termOf(license) === 0;
}

/** Returns the last unrevoked reissue of a license, or else the license. */
export function latestIssue(license: IssuedLicense, all: readonly IssuedLicense[]): IssuedLicense {
  return all.reduce((latest, other) => (!other.revoked && isReissueOf(other, latest) ? other : latest), license);
}

/** Returns the UTC date on which a license expires, such as `2027-01-31`. */
export function expiryDay({ terms }: IssuedLicense): string {
  return new Date(terms.expires).toISOString().slice(0, 10);
}

/** @file Follows a license through its renewals. `all` is ordered as `listLicenses` returns it. */
import type { IssuedLicense } from './list.ts';

/** Returns the time that a license was sold for, in ms. It excludes the overlap with the license that it renews. */
export function termOf({ terms, renews }: IssuedLicense): number {
  return terms.expires - (renews?.from ?? terms.notBefore);
}

/** Lists a license and those that it continues, newest first. */
export function lineageOf(license: IssuedLicense, all: readonly IssuedLicense[]): readonly IssuedLicense[] {
  const lineage = new Set([license]);
  for (const { renews } of lineage) {
    const earlier = all.find(({ terms }) => terms.serial === renews?.serial);
    if (earlier !== undefined) lineage.add(earlier);
  }
  return [...lineage];
}

/** Returns the license that began a series of renewals. Its term is the contract's, whatever was added since. */
export function contractOf(license: IssuedLicense, all: readonly IssuedLicense[]): IssuedLicense {
  return lineageOf(license, all).at(-1) ?? license;
}

/** Checks whether a license is another one signed again, with nothing added. */
export function isReissueOf(license: IssuedLicense, { terms }: IssuedLicense): boolean {
  return license.renews?.serial === terms.serial && termOf(license) === 0;
}

/** Returns the last unrevoked reissue of a license, or else the license. */
export function latestIssue(license: IssuedLicense, all: readonly IssuedLicense[]): IssuedLicense {
  return all.reduce((latest, other) => (!other.revoked && isReissueOf(other, latest) ? other : latest), license);
}

export function expiryDay({ terms }: IssuedLicense): string {
  return new Date(terms.expires).toISOString().slice(0, 10);
}

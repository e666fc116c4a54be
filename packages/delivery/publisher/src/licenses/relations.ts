/** @file How licenses relate to each other. `all` is ordered as `listLicenses` returns it. */
import { looksLikeTrial, supersedes } from '@hypersync/entitlement';
import { TIERS } from '@hypersync/manifest';
import { readKeys, type KeyRecord } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';
import { licensesOf, listLicenses, type IssuedLicense } from './list.ts';
import { replacedSerials } from './records.ts';

/**
 * Checks whether a license is a trial. A license without the `trial` field is compared with the licenses that were in
 * force before it.
 */
export function isTrial({ terms }: IssuedLicense, all: readonly IssuedLicense[]): boolean {
  if (terms.trial !== undefined) return terms.trial;
  return all.some(
    ({ terms: paid, revoked }) =>
      !revoked &&
      paid.customer === terms.customer &&
      paid.sequence < terms.sequence &&
      paid.expires > terms.notBefore &&
      looksLikeTrial(terms, paid, TIERS),
  );
}

/** Lists the unrevoked licenses that replace or supersede `license`. */
export function successorsOf(license: IssuedLicense, all: readonly IssuedLicense[]): readonly IssuedLicense[] {
  const own = licensesOf(all, license.terms.customer);
  return own.filter((other) => succeeds(other, license, own));
}

/** Checks whether `other` takes the place of `license`. A trial does so only for an earlier trial of its tier. */
export function succeeds(other: IssuedLicense, license: IssuedLicense, all: readonly IssuedLicense[]): boolean {
  const { terms } = license;
  if (other.revoked || other.terms.customer !== terms.customer) return false;
  if (license.replacedBy?.serial === other.terms.serial || replacedSerials(other).includes(terms.serial)) return true;
  if (!isTrial(other, all)) return supersedes(other.terms, terms, TIERS);
  return other.terms.tier === terms.tier && isTrial(license, all) && all.indexOf(other) > all.indexOf(license);
}

/** Checks whether a customer still needs `license` at `now`, because its successor starts later. */
export function isNeededUntil({ terms }: IssuedLicense, license: IssuedLicense, now: number): boolean {
  return terms.notBefore > Math.max(now, license.terms.notBefore);
}

/**
 * Lists the licenses that a revoked key has signed and that customers still need. Revoked licenses, replaced licenses
 * and ended trials are left out.
 */
export function licensesToReissue(workspace: Workspace, keys = readKeys(workspace)): readonly IssuedLicense[] {
  if (!keys.some(({ role, state }) => role === 'licenses' && state === 'revoked')) return [];
  const all = listLicenses(workspace);
  const byCustomer = Map.groupBy(all, ({ terms }) => terms.customer);
  const now = workspace.clock.now();
  return all.filter((license) => {
    const own = byCustomer.get(license.terms.customer) ?? [];
    if (license.revoked || !hasRevokedKey(license, keys)) return false;
    if (license.terms.expires <= now && isTrial(license, own)) return false;
    return !own.findLast((other) => succeeds(other, license, own) && !isNeededUntil(other, license, now));
  });
}

/** Says how to replace a license whose key is revoked. It omits `--out`, which could put the token into a commit. */
export function reissueAdvice({ terms }: IssuedLicense): string {
  return `Send the customer a new token with the same terms: hyper-publish license renew ${terms.serial} --extend-by 0d`;
}

/** Checks whether the key that signed a license is revoked, so that registries and hosts refuse the license. */
export function hasRevokedKey({ key }: IssuedLicense, keys: readonly KeyRecord[]): boolean {
  return keys.some(({ id, state }) => id === key && state === 'revoked');
}

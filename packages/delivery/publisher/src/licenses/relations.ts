/** @file How licenses relate to each other. `all` is ordered as `listLicenses` returns it. */
import { looksLikeTrial, supersedes } from '@hypersync/entitlement';
import { TIERS } from '@hypersync/manifest';
import { readKeys, type KeyRecord } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';
import { listLicenses, type IssuedLicense } from './list.ts';
import { isReissueOf } from './terms.ts';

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

/** Lists the unrevoked licenses that replace `license`. A trial replaces only an earlier trial of its tier. */
export function successorsOf(license: IssuedLicense, all: readonly IssuedLicense[]): readonly IssuedLicense[] {
  const { terms } = license;
  const own = all.filter((other) => other.terms.customer === terms.customer);
  const position = own.findIndex((other) => other.terms.serial === terms.serial);
  return own.filter((other, index) => {
    if (other.revoked) return false;
    if (isReissueOf(other, license)) return true;
    if (!isTrial(other, own)) return supersedes(other.terms, terms, TIERS);
    return index > position && other.terms.tier === terms.tier && isTrial(license, own);
  });
}

/**
 * Lists the licenses that a revoked key has signed and that customers still need. Revoked licenses, replaced licenses
 * and ended trials are left out.
 */
export function licensesToReissue(workspace: Workspace, keys = readKeys(workspace)): readonly IssuedLicense[] {
  if (!keys.some(({ role, state }) => role === 'licenses' && state === 'revoked')) return [];
  const all = listLicenses(workspace);
  return all
    .filter((license) => !license.revoked && hasRevokedKey(license, keys))
    .filter((license) => license.terms.expires > workspace.clock.now() || !isTrial(license, all))
    .filter((license) => successorsOf(license, all).length === 0);
}

/** Says how to replace a license whose key is revoked. It omits `--out`, which could put the token into a commit. */
export function reissueAdvice({ terms }: IssuedLicense): string {
  return `Send the customer a new token with the same terms: hyper-publish license renew ${terms.serial} --extend-by 0d`;
}

/** Checks whether the key that signed a license is revoked, so that registries and hosts refuse the license. */
export function hasRevokedKey({ key }: IssuedLicense, keys: readonly KeyRecord[]): boolean {
  return keys.some(({ id, state }) => id === key && state === 'revoked');
}

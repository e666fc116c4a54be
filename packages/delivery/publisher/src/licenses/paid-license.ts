/** @file Finds the license that a customer's name stands for. `all` is ordered as `listLicenses` returns it. */
import { codes, HyperSyncError } from '@hypersync/base';
import { parseTier, tierCovers, tierName } from '@hypersync/manifest';
import type { Workspace } from '../workspace.ts';
import { cleanName, customerIds } from './customers.ts';
import type { IssuedLicense } from './list.ts';
import { isTrial, successorsOf } from './relations.ts';
import { endPhrase } from './terms.ts';

/**
 * Returns a customer's newest paid license, and notes the other licenses in force that the command leaves out.
 * @throws HS-1751 if there is none or it is revoked, or HS-1752 if an older one in force grants more.
 */
export function requirePaidLicense(
  workspace: Workspace,
  customer: string,
  all: readonly IssuedLicense[],
  command: 'renew' | 'change',
): IssuedLicense {
  const names = customerIds(all, customer);
  const own = all.filter(({ terms }) => names.includes(terms.customer));
  const newest = own.findLast((license) => isCurrentPaid(license, own));
  if (newest === undefined) {
    throw new HyperSyncError(codes.licenseNotRenewable, `${cleanName(customer)} has only had trials.`, {
      hint: `To ${command} a trial, name it by its serial number. To sell a license that replaces it, run hyper-publish license issue.`,
    });
  }
  if (newest.revoked) throw revokedError(newest, own);

  const inForce = own.filter(
    ({ revoked, replacedBy, terms }) => !revoked && replacedBy === null && terms.expires > workspace.clock.now(),
  );
  const paid = inForce.filter((other) => !isTrial(other, own));
  const rivals = paid.filter((other) => !covers(newest, other));
  if (rivals.length > 0) {
    const listed = [...rivals, newest].map(label).join(', ');
    throw new HyperSyncError(
      codes.licenseAmbiguous,
      `${cleanName(customer)} has licenses with different terms: ${listed}.`,
      {
        hint: `Name the license by its serial number. For the newest: hyper-publish license ${command} ${newest.terms.serial}`,
      },
    );
  }

  const note = (detail: string): void => workspace.onProgress({ step: 'note', detail });
  const done = command === 'renew' ? 'renewed' : 'changed';
  for (const smaller of paid.filter((other) => !covers(other, newest)))
    note(`${label(smaller)} is superseded by ${label(newest)}, and is not ${done}`);
  if (command === 'change') return newest;
  for (const trial of inForce.filter((other) => isTrial(other, own) && successorsOf(other, own).length === 0))
    note(`the trial ${label(trial)} is still running, and is not renewed`);
  return newest;
}

/** Returns the refusal to renew or change a revoked license, which names the paid license that remains. */
export function revokedError({ terms, name }: IssuedLicense, all: readonly IssuedLicense[]): HyperSyncError {
  const own = all.filter((other) => other.terms.customer === terms.customer);
  const remaining = own.findLast((other) => !other.revoked && isCurrentPaid(other, own));
  const hint =
    remaining === undefined
      ? 'The customer has no other paid license, so issue a new one.'
      : `The customer still has ${label(remaining)}. To renew that: hyper-publish license renew ${remaining.terms.serial}`;
  const message = `License ${terms.serial} of ${cleanName(name)} is revoked.`;
  return new HyperSyncError(codes.licenseNotRenewable, message, { hint });
}

function isCurrentPaid(license: IssuedLicense, all: readonly IssuedLicense[]): boolean {
  return !isTrial(license, all) && successorsOf(license, all).length === 0;
}

/** Checks whether a license has a higher tier than another, or the same tier and at least as many nodes. */
function covers({ terms: a }: IssuedLicense, { terms: b }: IssuedLicense): boolean {
  if (a.customer !== b.customer) return false;
  if (a.tier !== b.tier) return tierCovers(parseTier(a.tier), parseTier(b.tier));
  return a.nodes === 0 || (b.nodes !== 0 && a.nodes >= b.nodes);
}

function label(license: IssuedLicense): string {
  const { serial, tier, nodes } = license.terms;
  const limit = nodes === 0 ? '' : `, ${nodes} nodes`;
  return `${serial} (${tierName(parseTier(tier))}${limit}, ${endPhrase(license)})`;
}

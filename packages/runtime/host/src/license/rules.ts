/** @file Decides which of two licenses a member keeps, and whether its cluster can run with a license. */
import { codes, HyperSyncError } from '@hypersync/base';
import { steps } from '@hypersync/base/steps';
import { decide, supersedes, type License, type LicenseAction } from '@hypersync/entitlement';
import { parseTier, tierName, TIERS } from '@hypersync/manifest';
import type { NodeLimits } from '../plugins/node-limits.ts';

/** A license, and how many times the cluster's license had been changed when the cluster took it. */
export interface Claim {
  readonly number: number;
  readonly license: License;
}

/** Whether the vendor's signatures alone show that `later` replaces `license`. */
export const replaces = (later: License, license: License): boolean => supersedes(later, license, TIERS);

/**
 * Whether a member gives up its license for a peer's. The vendor's order comes first. It does not cover a trial and the
 * paid license, between which an operator may go back and forth, so the later change wins then.
 */
export function prevails(theirs: Claim, own: Claim): boolean {
  if (replaces(theirs.license, own.license)) return true;
  if (replaces(own.license, theirs.license)) return false;
  if (theirs.number !== own.number) return theirs.number > own.number;
  // Hosts that were installed with the licenses of different customers keep them until an operator chooses one.
  if (own.number === 0 && theirs.license.customer !== own.license.customer) return false;
  const [a, b] = [theirs.license, own.license];
  return a.issuedAt === b.issuedAt ? a.serial > b.serial : a.issuedAt > b.issuedAt;
}

/**
 * Returns why a cluster cannot take a license, with the operator's next step, or null if it can.
 *
 * @param limits The limits that would apply with the license.
 * @param action What the license's dates must allow.
 */
export function refusalOf(
  limits: NodeLimits,
  { members, action, now }: { readonly members: number; readonly action: LicenseAction; readonly now: number },
): HyperSyncError | null {
  const { license, tier, refusal, latestSignedTime } = limits;
  if (license === null && refusal === null)
    return new HyperSyncError(
      codes.clusterLicenseRequired,
      `The cluster runs ${tierName(tier)}, which uses no license.`,
      {
        hint: `To move to the tier of the license, ${steps().changeTier('TIER', 'FILE')}.`,
      },
    );
  if (license === null) return refusal;
  const name = `License ${license.serial}`;
  if (refusal !== null) {
    const lower = tierName(parseTier(license.tier));
    return new HyperSyncError(codes.notEntitled, `${name} covers ${lower}, but the cluster runs ${tierName(tier)}.`, {
      hint: `To move to ${lower}, ${steps().changeTier(lower, action === 'upgrade' ? 'FILE' : undefined)}. If ${lower} lacks the running mechanism, the cluster must also migrate, as with --mechanism NAME.`,
    });
  }
  if (license.nodes > 0 && members > license.nodes) {
    const message = `${name} has a node limit of ${license.nodes}, but the cluster has ${members} members.`;
    return new HyperSyncError(codes.nodeLimitExceeded, message, {
      hint: `First remove ${members - license.nodes} of them with ${steps().hypersync()} members remove NAME.`,
    });
  }
  const { code, reason } = decide({ license, tier, action, now, latestSignedTime, tiers: TIERS });
  return code === null ? null : new HyperSyncError(code, reason, { hint: 'Ask your vendor for a current license.' });
}

/** @file Tells ahead of time what a node's license will stop allowing. */
import { clip, oneOf, record, text } from '@hypersync/base/shape';
import { graceEnd, licensee } from '@hypersync/entitlement';
import type { NodeLimits } from './node-limits.ts';

/** A license that needs the operator's attention. */
export interface LicenseWarning {
  /** A node whose license is `unusable` runs on, but cannot start again. */
  readonly state: 'expiring' | 'grace' | 'expired' | 'unusable';
  readonly message: string;
}

export const isLicenseWarning = record<LicenseWarning>({
  state: oneOf('expiring', 'grace', 'expired', 'unusable'),
  message: text,
});

const WARNING_MS = 30 * 86_400_000;

const dayOf = (time: number): string => new Date(time).toISOString().slice(0, 10);

/** Returns null if the license needs no attention in a cluster of this many members. */
export function licenseWarning(limits: NodeLimits, members: number, now: number): LicenseWarning | null {
  const { license, nextRefusal = null } = limits;
  const unusable = (why: string): LicenseWarning => ({
    state: 'unusable',
    message: clip(`The node cannot start again without a new license. ${why}`),
  });
  if (nextRefusal !== null) return unusable(nextRefusal.message);
  if (license === null) return null;

  const name = clip(`The license ${license.serial} of ${licensee(license)}`);
  if (license.nodes > 0 && members > license.nodes)
    return unusable(`${name} has a node limit of ${license.nodes}, and the cluster has ${members} members.`);
  if (license.expires - now > WARNING_MS) return null;
  const expiry = `${name} ${now < license.expires ? 'expires' : 'expired'} on ${dayOf(license.expires)}.`;
  if (now >= graceEnd(license))
    return {
      state: 'expired',
      message: `${expiry} The cluster can replace members and regain its size, but cannot grow or upgrade.`,
    };
  return {
    state: now < license.expires ? 'expiring' : 'grace',
    message: `${expiry} The cluster can grow and upgrade until ${dayOf(graceEnd(license))}.`,
  };
}

/** @file What commands say about the members' licenses. */
import { steps } from '@hypersync/base/steps';
import type { LicenseWarning } from '@hypersync/host';
import { plain, quotedList, type Style } from '../../report.ts';

export type MemberLicense = LicenseWarning & { readonly member: string };

export const renewalAdvice = (): string => `Get a new license from your vendor, and ${steps().renewLicense}.`;

/** Describes each license that needs attention once, with the members that have it. */
export function licenseLines(licenses: readonly MemberLicense[], style: Style): readonly string[] {
  return [...Map.groupBy(licenses, ({ message }) => message)].map(([message, all]) => {
    const line = plain(`On ${quotedList(all.map(({ member }) => member))}: ${message} ${renewalAdvice()}`);
    return all[0]!.state === 'unusable' ? style.red(line) : style.yellow(line);
  });
}

/** Returns a warning if the licenses of the remaining members may keep a removal from being made up for. */
export function removalWarning(licenses: readonly MemberLicense[], removes: readonly string[]): string | null {
  const remaining = licenses.filter(({ member, state }) => state !== 'expiring' && !removes.includes(member));
  const worst = remaining.find(({ state }) => state !== 'grace') ?? remaining[0];
  if (worst === undefined) return null;
  if (worst.state === 'grace') return `Warning: ${worst.message} ${renewalAdvice()}`;
  const advice =
    worst.state === 'expired' ? `To keep its size instead, ${steps().replaceMember(removes[0]!)}.` : renewalAdvice();
  return `Warning: Without a new license, the cluster cannot grow back after this removal. On "${worst.member}": ${worst.message} ${advice}`;
}

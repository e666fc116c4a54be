/** @file What commands say about the members' licenses. */
import type { UpgradeStatus } from '@hypersync/api/rest';
import { steps } from '@hypersync/base/steps';
import { plain, quotedList, type Style } from '../../report.ts';

/** A member's license that needs attention. */
export type MemberLicense = NonNullable<UpgradeStatus['licenses']>[number];

/** Returns the steps of a license renewal for this kind of deployment. */
export const renewalAdvice = (): string => `Get a new license from your vendor, and ${steps().renewLicense}.`;

/** Describes each license that needs attention once, with the members that have it. */
export function licenseLines(licenses: readonly MemberLicense[], style: Style): readonly string[] {
  return [...Map.groupBy(licenses, ({ message }) => message)].map(([message, all]) => {
    const line = plain(`On ${quotedList(all.map(({ member }) => member))}: ${message} ${renewalAdvice()}`);
    return all[0]!.state === 'unusable' ? style.red(line) : style.yellow(line);
  });
}

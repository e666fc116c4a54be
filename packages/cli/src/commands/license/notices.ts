/** @file What commands say about the members' licenses. */
import type { LicenseNotice } from '@hypersync/api/rest';
import { isInContainer, steps } from '@hypersync/base/steps';
import { plain, quotedList, type Style } from '../../report.ts';

/** Returns the steps of a license renewal for this kind of deployment. */
export const renewalAdvice = (): string =>
  `Ask your vendor to renew it. If the new license does not arrive by itself, ${steps().renewLicense}.`;

/** A node that does not start cannot hear of a license from its peers. A container saves one before its node starts. */
const ifStopped = (): string =>
  isInContainer() ? '' : ' If a node cannot start with its license, run hyper-install license FILE on its host.';

/** Describes each license that needs attention once, with the members that have it. */
export function licenseLines(notices: readonly LicenseNotice[], style: Style): readonly string[] {
  const linesOf = (found: readonly LicenseNotice[]): readonly string[] =>
    [...Map.groupBy(found, ({ message }) => message)].map(([message, all]) => {
      const { state } = all[0]!;
      // The message about a successor has its own next step.
      const advice = state === 'replaced' || state === 'differs' ? '' : ` ${renewalAdvice()}`;
      const stopped = state === 'unusable' ? ifStopped() : '';
      const line = plain(`On ${quotedList(all.map(({ member }) => member))}: ${message}${advice}${stopped}`);
      return state === 'unusable' ? style.red(line) : style.yellow(line);
    });
  const differing = linesOf(notices.filter(({ state }) => state === 'differs'));
  const head = `The members use different licenses. To give one to all, ${steps().renewLicense}.${ifStopped()}`;
  return [
    ...linesOf(notices.filter(({ state }) => state !== 'differs')),
    ...(differing.length === 0 ? [] : [style.yellow(head), ...differing]),
  ];
}

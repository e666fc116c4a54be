/** @file Follows a license to those that replace it. Registries and installers apply the same rules. */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { graceEnd } from './decide.ts';
import { signedLicense, type License, type LicenseKeySet } from './license.ts';
import { openSuccessor, successorName } from './sealed-successor.ts';

/** A verified license and its token. */
export interface HeldLicense {
  readonly token: string;
  readonly license: License;
}

/** A license among the successors of another. */
export interface Successor {
  readonly license: License;
  /** The serial number of the license that it replaces. */
  readonly replaces: string;
}

/** Returns at least the sealed entries that are filed under a name. */
export type SuccessorLookup = (name: string) => Promise<readonly string[]>;

/**
 * Opens the successors of a verified license, then theirs, and so on, whether or not they have started. It leaves out a
 * revoked license, and one that no published key has signed.
 */
export async function openSuccessors(
  first: HeldLicense,
  keys: LicenseKeySet,
  lookUp: SuccessorLookup,
): Promise<readonly (HeldLicense & Successor)[]> {
  const found: (HeldLicense & Successor)[] = [];
  const seen = new Set([first.license.serial]);
  const waiting = [first];
  for (const replaced of waiting) {
    const name = successorName(replaced.token);
    for (const entry of await lookUp(name)) {
      if (!entry.startsWith(name)) continue;
      const token = openSuccessor(replaced.token, entry);
      const license = signedLicense(token, keys);
      if (license === null || keys.revokedSerials.includes(license.serial) || seen.has(license.serial)) continue;
      if (found.length === LIMITS.licenseSuccessors) throw tooMany(first.license);
      seen.add(license.serial);
      found.push({ token, license, replaces: replaced.license.serial });
      waiting.push({ token, license });
    }
  }
  return found;
}

/**
 * Returns the successors that lead to the license that applies at a time, oldest first. That license is the last issued
 * of those that have started. The result is empty if none has started.
 * @param now In ms since the Unix epoch. Pass the latest signed time if that is later, so that a clock that is set back
 * does not restore a replaced license.
 */
export function startedSuccessors<T extends Successor>(successors: readonly T[], now: number): readonly T[] {
  const hasStarted = ({ license }: T): boolean => license.notBefore <= now;
  const bySerial = new Map(successors.map((one) => [one.license.serial, one]));
  const line: T[] = [];
  let next = successors
    .filter(hasStarted)
    .toSorted(({ license: a }, { license: b }) => a.issuedAt - b.issuedAt || a.sequence - b.sequence)
    .at(-1);
  for (; next !== undefined; next = bySerial.get(next.replaces)) line.unshift(next);
  return line.filter(hasStarted);
}

/** Checks that a license had started when it was replaced. A change that was cancelled ahead of time grants nothing. */
export function wasInForce(license: License, successor: License): boolean {
  return license.notBefore < successor.notBefore || license.notBefore <= successor.issuedAt;
}

/** Returns the time after which a replaced license gets no new release, in ms since the Unix epoch. */
export function replacedAt(license: License, successor: License): number {
  return Math.min(graceEnd(license), Math.max(successor.notBefore, successor.issuedAt));
}

function tooMany({ serial }: License): HyperSyncError {
  const message = `License ${serial} has been replaced more than ${LIMITS.licenseSuccessors} times.`;
  return new HyperSyncError(codes.licenseSuperseded, message, { hint: 'Ask your vendor for the present license.' });
}

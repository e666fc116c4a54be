import type { Context } from '../context.ts';

/** The file in `trust/` whose presence is the operator's consent to reports. */
export const CONSENT_FILE = 'reports.json';

/** Checks for the consent file without loading the code that reads it, which most installations never need. */
export function hasConsentFile({ environment, store }: Context): boolean {
  try {
    return environment.fs.stat(`${store.root}/trust/${CONSENT_FILE}`) !== null;
  } catch {
    // The command itself explains a root that cannot be read.
    return false;
  }
}

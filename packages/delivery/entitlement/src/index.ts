/**
 * @file Issues and verifies licenses, and decides what they allow. It does no I/O: keys, times and tokens are
 * arguments.
 */
export { issueLicense, statesTerms, type LicenseTerms, type LicenseSigner } from './issue.ts';
export {
  expiryOf,
  hasEnd,
  licensee,
  NO_END,
  parseLicenseKeys,
  signedLicense,
  verifyLicense,
  type License,
  type LicenseKey,
  type LicenseKeySet,
  type TierName,
} from './license.ts';
export { looksLikeTrial, refuseSuperseded, supersedes } from './succession.ts';
export {
  decide,
  endDates,
  graceEnd,
  licenseDates,
  licenseState,
  type Decision,
  type LicenseAction,
  type LicenseState,
} from './decide.ts';
export { labelOfEntry, openSuccessor, sealSuccessor, successorLabel } from './sealed-successor.ts';
export {
  openSuccessors,
  replacedAt,
  startedSuccessors,
  wasInForce,
  type HeldLicense,
  type Successor,
  type SuccessorLookup,
} from './follow-successors.ts';

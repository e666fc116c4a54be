/** @file The functions in `licenses/` that the rest of the publisher uses. */
export { changeLicense } from './licenses/change.ts';
export { customerIds, renameCustomer, resolveCustomers } from './licenses/customers.ts';
export { checkNodeLimit, issueWorkspaceLicense, type LicenseRequest } from './licenses/issue.ts';
export { syncLedger } from './licenses/ledger.ts';
export { listLicenses, showLicense, type IssuedLicense } from './licenses/list.ts';
export { renewLicense } from './licenses/renew.ts';
export { revokeLicense } from './licenses/revoke.ts';
export { hasRevokedKey, licensesToReissue, reissueAdvice, successorsOf } from './licenses/relations.ts';
export { ledgerWarnings, licenseStates } from './licenses/status.ts';
export { exportToken, licenseToken } from './licenses/tokens.ts';

import type { ErrorTable } from '../entry.ts';

/** HS-1750 to HS-1755: a vendor's license records, and clones of its workspace. */
export const VENDOR_LICENSE_ERRORS = {
  'HS-1750': {
    title: 'License records are missing',
    cause:
      'The workspace is in Git, and its tree has no license ledger. Its licenses may be recorded only in licenses/, which a clone does not have.',
    hint: 'Run hyper-publish license sync in the workspace that has issued the licenses, and commit tree/. If none was ever issued, run hyper-publish license sync --none-issued here.',
    exit: 78,
    http: 409,
  },
  'HS-1751': {
    title: 'License cannot be renewed or changed',
    cause:
      'The license is revoked, replaced or superseded, it was already renewed in another way, or a change is pending.',
    hint: 'Run hyper-publish license list to find the current license of the customer.',
    exit: 65,
    http: 409,
  },
  'HS-1752': {
    title: 'Customer has several licenses',
    cause:
      'The customer has licenses with different terms in force, so the name does not say which one is meant. Or the name fits several customers.',
    hint: 'Name the license by its serial number.',
    exit: 64,
    http: 409,
  },
  'HS-1753': {
    title: 'License record is damaged',
    cause: 'A license record is malformed, or its terms are not those of the token that was issued.',
    hint: 'Restore the file from version control or from a backup.',
    exit: 65,
    http: 500,
  },
  'HS-1754': {
    title: 'Git has changed the line ends of the tree',
    cause: 'The checkout converted published files to CRLF, so they no longer match their digests.',
    hint: 'Commit nothing from this checkout. Clone again with git clone -c core.autocrlf=false -c core.eol=lf, and commit the .gitattributes that the next command writes.',
    exit: 78,
    http: 409,
  },
  'HS-1755': {
    title: 'Revocation would undo a downgrade',
    cause:
      'The license has replaced one with a higher tier or node limit, which is valid again once nothing replaces it.',
    hint: 'First revoke the licenses that the message names. To undo the downgrade instead, run hyper-publish license change SERIAL --tier TIER.',
    exit: 65,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const VENDOR_LICENSE_CODES = {
  licenseRecordsMissing: 'HS-1750',
  licenseNotRenewable: 'HS-1751',
  licenseAmbiguous: 'HS-1752',
  licenseRecordDamaged: 'HS-1753',
  lineEndsConverted: 'HS-1754',
  revocationUndoesDowngrade: 'HS-1755',
} as const satisfies Record<string, keyof typeof VENDOR_LICENSE_ERRORS>;

import type { ErrorTable } from '../entry.ts';

/** HS-13xx: licenses. */
export const ENTITLEMENT_ERRORS = {
  'HS-1301': {
    title: 'License does not cover this tier',
    cause: 'The requested tier requires a license, and either none was given or the license is for a lower tier.',
    hint: 'Pass --license FILE with a license for that tier, or choose a tier that your license covers.',
    exit: 77,
    http: 403,
  },
  'HS-1302': {
    title: 'License is not valid yet',
    cause: 'According to the system clock, the start date of the license is in the future.',
    hint: 'Check the system clock. If it is correct, wait until the date given in the message.',
    exit: 77,
    http: 401,
  },
  'HS-1303': {
    title: 'License has expired',
    cause:
      'The license and its grace period have ended. Running nodes are not affected, and a member can be replaced. Other installations, upgrades and a larger cluster require a new license.',
    hint: 'Ask your vendor for a renewed license and run hyper-install license FILE, or pass it with --license FILE. The rollback, validate and verify commands still work.',
    exit: 77,
    http: 401,
  },
  'HS-1304': {
    title: 'System clock is behind',
    cause:
      'The system clock is earlier than a time that the vendor has already signed, so the license dates cannot be checked.',
    hint: 'Correct the system clock (for example with NTP) and run the command again. Running nodes are not affected.',
    exit: 77,
    http: 401,
  },
  'HS-1305': {
    title: 'License has expired and is in its grace period',
    cause:
      'The license expired recently. During the grace period you can upgrade, and hosts can join a cluster, but no other first installation is possible.',
    hint: 'Ask your vendor for a renewed license before the date given in the message. A host that joins with hyper-install --join FILE does not need it.',
    exit: 77,
    http: 403,
  },
  'HS-1306': {
    title: 'Invalid license',
    cause:
      'The license token is malformed, was modified, has the wrong audience, or is signed by a key that the vendor does not publish.',
    hint: 'Use the license file exactly as your vendor sent it.',
    exit: 77,
    http: 401,
  },
  'HS-1307': {
    title: 'License is revoked',
    cause: 'The vendor has revoked the serial number of this license.',
    hint: 'Ask your vendor for a new license, and run hyper-install license FILE. Running nodes keep running, but cannot start again with this license.',
    exit: 77,
    http: 401,
  },
  'HS-1308': {
    title: 'Invalid license terms',
    cause:
      'The license cannot be issued because the customer is empty, the dates are out of order, or a number is out of range.',
    hint: 'Correct the term named in the message.',
    exit: 64,
    http: 400,
  },
  'HS-1309': {
    title: 'Malformed license key list',
    cause: 'The signed list of license keys is not in a format that this version supports.',
    hint: 'Update this program. If it is up to date, report the broken release to the vendor.',
    exit: 80,
    http: 500,
  },
  'HS-1310': {
    title: 'License is superseded',
    cause:
      'This installation has already used a newer license of the same customer, so it no longer accepts the older one.',
    hint: 'Pass your newest license with --license FILE. The rollback, validate and verify commands still work.',
    exit: 77,
    http: 403,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const ENTITLEMENT_CODES = {
  notEntitled: 'HS-1301',
  licenseNotYetValid: 'HS-1302',
  licenseExpired: 'HS-1303',
  licenseClockBehind: 'HS-1304',
  licenseInGracePeriod: 'HS-1305',
  invalidLicense: 'HS-1306',
  licenseRevoked: 'HS-1307',
  invalidLicenseTerms: 'HS-1308',
  malformedLicenseKeys: 'HS-1309',
  licenseSuperseded: 'HS-1310',
} as const satisfies Record<string, keyof typeof ENTITLEMENT_ERRORS>;

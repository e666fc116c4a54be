import type { ErrorTable } from '../entry.ts';

/** The errors of updating the installer and renewing the license. */
export const SELF_UPDATE_ERRORS = {
  'HS-1630': {
    title: 'Installer list is older than one that was accepted',
    cause: 'The registry lists an installer with a lower sequence number than this host has already seen.',
    hint: 'Use an up-to-date registry or mirror. If that is the case, ask your vendor to publish the installer again.',
    exit: 80,
    http: 422,
  },
  'HS-1631': {
    title: 'New installer failed its trial',
    cause:
      'The downloaded installer did not start on this host, or could not verify a generation that the present one verifies.',
    hint: 'The present installer is unchanged. If the message asks for a newer Node.js, install that; otherwise report it to your vendor.',
    exit: 83,
    http: 500,
  },
  'HS-1632': {
    title: 'New installer has another trust root',
    cause:
      'The root that is compiled into the downloaded installer is not part of the root chain that this host trusts, or is older than its own.',
    hint: 'The present installer is unchanged. Report this to your vendor.',
    exit: 80,
    http: 422,
  },
  'HS-1633': {
    title: 'No earlier installer',
    cause: 'The installation has no intact copy of the installer that was in use before the last self-update.',
    hint: 'To use an earlier installer, get it from your vendor and run it from its own directory.',
    exit: 65,
    http: 409,
  },
  'HS-1634': {
    title: 'Invalid installer update',
    cause:
      'The signed list of installers is not in a format that this version supports, or the download does not match it.',
    hint: 'Get the current installer from your vendor, and run hyper-install upgrade with it.',
    exit: 80,
    http: 422,
  },
  'HS-1635': {
    title: 'License belongs to another customer',
    cause: 'The new license names another customer than the one that this installation has used so far.',
    hint: 'Check that you have the right file. If the installation has changed hands, run hyper-install license FILE --force.',
    exit: 77,
    http: 403,
  },
  'HS-1780': {
    title: 'Installer is older than the published one',
    cause: 'Hosts never update to an installer with a lower version than they have.',
    hint: 'Publish an installer with the same or a higher version. A host can go back with hyper-install self-update --rollback.',
    exit: 65,
    http: 409,
  },
  'HS-1665': {
    title: 'Unexpected trust root',
    cause: 'The installer was built for another vendor, or before or after a change of the vendor’s root.',
    hint: 'Do not install with it. Ask your vendor for the fingerprint of the current installer.',
    exit: 80,
    http: 500,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const SELF_UPDATE_CODES = {
  installerListRollback: 'HS-1630',
  installerTrialFailed: 'HS-1631',
  foreignInstaller: 'HS-1632',
  noEarlierInstaller: 'HS-1633',
  invalidInstallerUpdate: 'HS-1634',
  licenseOfOtherCustomer: 'HS-1635',
  installerOlderThanPublished: 'HS-1780',
  fingerprintMismatch: 'HS-1665',
} as const satisfies Record<string, keyof typeof SELF_UPDATE_ERRORS>;

import type { ErrorTable } from '../entry.ts';

/** HS-15xx: the installation store. */
export const STORE_ERRORS = {
  'HS-1501': {
    title: 'Nothing is installed',
    cause: 'The directory does not contain an installation with an active generation.',
    hint: 'Run hyper-install --tier TIER first, or pass the correct directory with --root.',
    exit: 78,
    http: 404,
  },
  'HS-1502': {
    title: 'Installation is locked',
    cause: 'Another command is modifying this installation. Only one can do so at a time.',
    hint: 'Wait for the other command to finish, or pass --wait DURATION. The lock is released when its process exits, so there is nothing to remove.',
    exit: 75,
    http: 409,
  },
  'HS-1503': {
    title: 'Installed file was modified',
    cause:
      'A file, directory or link in an installed plugin or the runtime was changed, added, removed or replaced after installation.',
    hint: 'Treat the host as compromised until you know the cause. Run hyper-install --tier TIER to download the files again. Without a registry or bundle, try hyper-install rollback, which activates an earlier generation if its files are unchanged.',
    exit: 80,
    http: 500,
  },
  'HS-1504': {
    title: 'Generation metadata was modified',
    cause: 'The lock file, signed metadata or checksum manifest of a generation has changed since it was written.',
    hint: 'Treat the host as compromised until you know the cause. Run hyper-install --tier TIER to write a new generation, or hyper-install rollback to switch to an intact one.',
    exit: 80,
    http: 500,
  },
  'HS-1505': {
    title: 'Generation not found',
    cause: 'This installation has no generation with that number.',
    hint: 'Run hyper-install generations to list them.',
    exit: 78,
    http: 404,
  },
  'HS-1506': {
    title: 'Package contents do not match the signed file list',
    cause: 'An unpacked file is missing, unlisted, or has different contents than the signed file list states.',
    hint: 'Nothing was installed. Try again, and if the error persists, report the broken release to your vendor.',
    exit: 80,
    http: 502,
  },
  'HS-1507': {
    title: 'Directory is not an installation',
    cause:
      'The root directory is not empty and is not an installation. Installing there could destroy unrelated files.',
    hint: 'Pass --root with an empty or new directory.',
    exit: 78,
    http: 409,
  },
  'HS-1508': {
    title: 'Disk I/O error',
    cause: 'A read or write failed with an I/O error, or the system ran out of file descriptors.',
    hint: 'Check the disk (dmesg, SMART) and run the command again. It recovers from the failed attempt.',
    exit: 73,
    http: 507,
  },
  'HS-1509': {
    title: 'Stored package is missing or damaged',
    cause: 'The plan reuses files that are no longer intact in the local store.',
    hint: 'Run the command again to download the damaged files.',
    exit: 75,
    http: 409,
  },
  'HS-1510': {
    title: 'Inconsistent installation transaction',
    cause: 'The new lock file does not list exactly the artifacts in the transaction.',
    hint: 'Nothing was changed. This is a bug; please report it.',
    exit: 70,
    http: 500,
  },
  'HS-1511': {
    title: 'Installation is in use',
    cause: 'A node or another process is running from this installation, so it cannot be removed.',
    hint: 'Stop the nodes on this host, for example with systemctl stop "hypersync@*", and run the command again.',
    exit: 75,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const STORE_CODES = {
  notInstalled: 'HS-1501',
  installationLocked: 'HS-1502',
  installedFileModified: 'HS-1503',
  generationRecordModified: 'HS-1504',
  generationNotFound: 'HS-1505',
  contentMismatch: 'HS-1506',
  notAnInstallation: 'HS-1507',
  diskError: 'HS-1508',
  storedTreeDamaged: 'HS-1509',
  inconsistentTransaction: 'HS-1510',
  installationInUse: 'HS-1511',
} as const satisfies Record<string, keyof typeof STORE_ERRORS>;

import type { ErrorTable } from './entry.ts';

/** HS-266x: personal data. */
export const PERSONAL_DATA_ERRORS = {
  'HS-2660': {
    title: 'Personal data is not enabled',
    cause: 'The node keeps no data keys, so it cannot encrypt or decrypt personal values.',
    hint: 'Run hypersync access set --personal-data on. While the files of the members decide, set personal_data.enabled to true in each, and restart them one at a time.',
    exit: 78,
    http: 409,
  },
  'HS-2661': {
    title: 'Invalid request for personal data',
    cause:
      'The tenant, subject, purpose, name, value or retention period is outside its limits, or the request must name a tenant. Nothing was changed.',
    hint: 'Correct the part of the request that the message names.',
    exit: 65,
    http: 400,
  },
  'HS-2662': {
    title: 'Data keys are unavailable',
    cause:
      'Every use of a data key needs a majority of the members. A member with a new key file counts only once it has copied the keys from the others.',
    hint: 'Start the members that the message names, with personal_data.enabled set, and repeat the request.',
    exit: 83,
    http: 503,
  },
  'HS-2663': {
    title: 'Key file is unusable',
    cause: 'The file with the data keys of this member cannot be read or written, or is some other file.',
    hint: 'Check the disk and the permissions of personal_data.key_dir. If the file is lost, the member copies it from the others.',
    exit: 73,
    http: 500,
  },
  'HS-2664': {
    title: 'Personal value is damaged',
    cause:
      'A key below hypersync/personal/ was written by an embedded node or restored from an altered backup, so its value is no valid ciphertext.',
    hint: 'Store the value again or delete it with hypersync personal-data, or restore an intact backup.',
    exit: 65,
    http: 500,
  },
  'HS-2665': {
    title: 'Personal value not found',
    cause: 'The value was never written, or it was deleted, erased or kept for its whole retention period.',
    hint: 'Run hypersync personal-data list to see what is stored about the subject.',
    exit: 66,
    http: 404,
  },
  'HS-2666': {
    title: 'Data keys are missing',
    cause:
      'The store holds personal values whose keys the cluster does not have, as after a restore into a new cluster. Only its key says whose data a value is, so the request may concern any of them.',
    hint: 'Run hypersync personal-data keys restore with the newest key backup, and repeat the request. If the keys are lost for good, run hypersync personal-data keys discard-missing --yes.',
    exit: 65,
    http: 409,
  },
  'HS-2667': {
    title: 'Data keys would lose their majority',
    cause:
      'Too few of the members that stay hold the data keys, or too many members change at once. Nothing was changed.',
    hint: 'Enable personal data on every member, wait until hypersync personal-data status shows that each has all keys, and change one member at a time.',
    exit: 75,
    http: 409,
  },
  'HS-2668': {
    title: 'Key backup is unusable',
    cause: 'The passphrase is wrong, or the file is damaged, has expired, or is not a backup of data keys.',
    hint: 'Check the path and the passphrase, or use another copy. To make a new backup, name a file that does not exist.',
    exit: 65,
    http: 400,
  },
  'HS-2669': {
    title: 'Erasure has not reached a key backup',
    cause: 'The members have destroyed the data keys, but a key backup that was written earlier may still hold them.',
    hint: 'Run hypersync personal-data keys save on each such file again, or delete it and run hypersync personal-data keys forget ID. A scheduled backup renews its own file within five minutes.',
    exit: 75,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const PERSONAL_DATA_CODES = {
  personalDataDisabled: 'HS-2660',
  invalidPersonalDataRequest: 'HS-2661',
  dataKeysUnavailable: 'HS-2662',
  keyFileUnusable: 'HS-2663',
  personalValueDamaged: 'HS-2664',
  personalValueNotFound: 'HS-2665',
  dataKeysMissing: 'HS-2666',
  dataKeysAtRisk: 'HS-2667',
  keyBackupUnusable: 'HS-2668',
  keyBackupOutdated: 'HS-2669',
} as const satisfies Record<string, keyof typeof PERSONAL_DATA_ERRORS>;

import type { ErrorTable } from '../entry.ts';

/** The errors of the SDK packages. */
export const SDK_ERRORS = {
  'HS-1770': {
    title: 'Invalid name for a new mechanism',
    cause:
      "The name becomes the mechanism's ID. It does not have the form of an ID, or a HyperSync package already has it.",
    hint: 'Choose a name of 2 to 48 lower-case letters, digits and single dashes that starts with a letter, such as my-register.',
    exit: 64,
    http: 400,
  },
  'HS-1771': {
    title: 'Folder of a new mechanism is in use',
    cause: 'The path exists and is not an empty directory. hyper-publish new never overwrites a file.',
    hint: 'Choose another name, or another folder with --out.',
    exit: 64,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const SDK_CODES = {
  invalidMechanismName: 'HS-1770',
  mechanismFolderInUse: 'HS-1771',
} as const satisfies Record<string, keyof typeof SDK_ERRORS>;

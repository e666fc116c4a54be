import type { ErrorTable } from './entry.ts';

/** HS-10xx: errors that any program can report. */
export const BASE_ERRORS = {
  'HS-1001': {
    title: 'Unexpected error',
    cause: 'The program hit a failure that it has no specific handling for.',
    hint: 'Report the output to your vendor. With hyper-install or hypersync, add --verbose to include a stack trace. No partial changes were made.',
    exit: 70,
    http: 500,
  },
  'HS-1002': {
    title: 'Invalid usage',
    cause: 'A command or flag is unknown, an argument is missing, or two flags are mutually exclusive.',
    hint: 'Run the command with --help to see its flags and examples.',
    exit: 64,
    http: 400,
  },
  'HS-1003': {
    title: 'Malformed JSON',
    cause: 'The input is not valid JSON, contains a duplicate key, is nested too deeply or exceeds its size limit.',
    hint: 'Correct the JSON in the input that the message names.',
    exit: 65,
    http: 400,
  },
  'HS-1004': {
    title: 'Cannot read file',
    cause: 'The file or directory does not exist, has the wrong file type, or is not readable by this user.',
    hint: 'Check the path and its permissions.',
    exit: 78,
    http: 500,
  },
  'HS-1005': {
    title: 'No space left, or cannot create file',
    cause:
      'The disk is full, a quota is exhausted, the file system is read-only, or a backup cannot be created at its path.',
    hint: 'Free disk space (hyper-install prune removes unused files) or choose another --root, then run the command again.',
    exit: 73,
    http: 507,
  },
  'HS-1006': {
    title: 'Interrupted',
    cause: 'The program received SIGINT or SIGTERM.',
    hint: 'Run the command again. It recovers from the interruption and resumes where possible.',
    exit: 130,
    http: 503,
  },
  'HS-1007': {
    title: 'Invalid configuration',
    cause: 'A configuration file or environment variable contains an unknown key or an invalid value.',
    hint: 'Correct the key named in the message.',
    exit: 78,
    http: 400,
  },
  'HS-1008': {
    title: 'Limit exceeded',
    cause: 'External input exceeded a size or length limit.',
    hint: 'The message names the limit. If you did not expect input this large, treat its source as untrusted.',
    exit: 65,
    http: 413,
  },
  'HS-1009': {
    title: 'Cannot write file',
    cause:
      'This user lacks write permission, the path already exists, or a parent directory is missing or is not a directory.',
    hint: 'Run the command as the user who owns the directory, or choose another path.',
    exit: 73,
    http: 500,
  },
  'HS-1010': {
    title: 'Broken invariant',
    cause:
      'The mechanism or the store found that its own state breaks a rule that must always hold. The cause is a bug or faulty memory. The member stopped before it sent or stored the result.',
    hint: 'Copy the data directory, report the message to your vendor, and start the member again. If only this member keeps stopping, check its memory and replace it.',
    exit: 70,
    http: 500,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const BASE_CODES = {
  unexpected: 'HS-1001',
  invalidUsage: 'HS-1002',
  malformedJson: 'HS-1003',
  fileUnreadable: 'HS-1004',
  noSpace: 'HS-1005',
  interrupted: 'HS-1006',
  invalidConfiguration: 'HS-1007',
  limitExceeded: 'HS-1008',
  fileUnwritable: 'HS-1009',
  invariantBroken: 'HS-1010',
} as const satisfies Record<string, keyof typeof BASE_ERRORS>;

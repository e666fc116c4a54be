/** Exit codes shared by all programs. Codes 64 to 78 follow sysexits.h; 80 to 83 are specific to HyperSync. */
export const EXIT_CODES = {
  0: 'ok',
  1: 'unexpected error',
  2: 'changes pending (plan --detailed-exitcode, or an upgrade that stopped at a required step)',
  64: 'invalid usage',
  65: 'invalid manifest or data',
  66: 'key has no value (read --fail-if-missing)',
  69: 'registry or peer unreachable',
  70: 'internal error',
  73: 'disk full, or cannot create a file or socket',
  75: 'temporary failure, such as a held lock; try again',
  77: 'permission denied, or no valid license',
  78: 'invalid configuration',
  80: 'signature or integrity check failed',
  81: 'version recalled by the vendor',
  82: 'failed on some hosts',
  83: 'no quorum, or timed out',
  130: 'interrupted',
} as const;

export type ExitCode = keyof typeof EXIT_CODES;

/** One entry of the error table. The reference page of each code is generated from its entry. */
export interface ErrorEntry {
  /** Short name of the condition, in sentence case and without a full stop. */
  readonly title: string;
  /** Why the error occurs, written for a reader who has never seen it. */
  readonly cause: string;
  /** The default remedy. It should name a command or setting. */
  readonly hint: string;
  /** Exit code of a program that fails with this error. */
  readonly exit: ExitCode;
  /** HTTP status of a response that reports this error. */
  readonly http: number;
}

export type ErrorTable = Readonly<Record<`HS-${number}`, ErrorEntry>>;

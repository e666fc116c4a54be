/** @file Tells the faults that can pass by themselves from those that need an operator. */
import { codes, isHyperSyncError, type ErrorCode, type HyperSyncError } from '@hypersync/base';

/** What a service can wait for. */
export type Awaited = 'its address' | 'a file' | 'a mount' | 'a valid certificate' | 'the right time' | 'a resource';

const AWAITED: ReadonlyMap<ErrorCode, Awaited> = new Map<ErrorCode, Awaited>([
  [codes.fileUnreadable, 'a file'],
  [codes.notInstalled, 'a file'],
  [codes.clusterLicenseRequired, 'a file'],
  [codes.notMounted, 'a mount'],
  // Besides the dates, a renewal replaces the key and the certificate one after the other.
  [codes.invalidCredentials, 'a valid certificate'],
  [codes.licenseNotYetValid, 'the right time'],
  [codes.licenseClockBehind, 'the right time'],
]);

/** The exit codes for something unreachable, a disk that cannot be written, and a temporary failure. */
const PASSING_EXITS: ReadonlySet<number> = new Set([69, 73, 75]);

/** Returns what a service that fails with this error has to wait for, or null if waiting would not help. */
export function awaitedAfter({ code, exitCode, cause }: HyperSyncError): Awaited | null {
  const { syscall } = (cause ?? {}) as NodeJS.ErrnoException;
  if (syscall === 'listen' || syscall === 'getaddrinfo') return 'its address';
  // Without a failed system call, the address is malformed.
  if (code === codes.invalidAddress) return null;
  return AWAITED.get(code) ?? (PASSING_EXITS.has(exitCode) ? 'a resource' : null);
}

/** Returns the paths that an error and its causes are about, as their details and failed system calls name them. */
export function pathsOf(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return [];
  const named = isHyperSyncError(error)
    ? [error.details['path'], error.details['source']]
    : [(error as NodeJS.ErrnoException).path];
  return [...named.filter((path) => typeof path === 'string'), ...pathsOf(error.cause)];
}

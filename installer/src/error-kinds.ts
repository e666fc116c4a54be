/** @file Tells apart the kinds of error that the installer's commands recover from. */
import { isHyperSyncError, type HyperSyncError } from '@hypersync/base';
import { hasSystemCode, systemCodeOf } from '@hypersync/base/system-error';

/** The error table groups its codes by exit code. */
const EXIT_VERIFICATION_FAILED = 80;
const EXIT_VERSION_RECALLED = 81;

/** Whether a signature or an integrity check has failed. */
export function isVerificationFailure(thrown: unknown): boolean {
  return isHyperSyncError(thrown) && thrown.exitCode === EXIT_VERIFICATION_FAILED;
}

/** Whether a generation may not run, because it does not verify or contains a recalled version. */
export function isUnusableGeneration(thrown: unknown): thrown is HyperSyncError {
  return isHyperSyncError(thrown) && (isVerificationFailure(thrown) || thrown.exitCode === EXIT_VERSION_RECALLED);
}

/** Whether a file is missing, is not a regular file, is too large or does not parse. An I/O error gives false. */
export function isMissingOrDamaged(thrown: unknown): boolean {
  return isHyperSyncError(thrown) || hasSystemCode(thrown, 'ENOENT', 'ENOTDIR', 'EISDIR', 'EINVAL', 'ELOOP', 'EFBIG');
}

/** Whether reading or parsing a file has failed for any reason other than a bug, including an I/O error. */
export function isFileFailure(thrown: unknown): boolean {
  return isHyperSyncError(thrown) || systemCodeOf(thrown) !== undefined;
}

import { codes } from './errors/codes.ts';
import { ERRORS, type ErrorCode, type ExitCode } from './errors/table.ts';
import { InvariantError } from './invariant.ts';
import { redact } from './redact.ts';
import { hasSystemCode, isMissingFile } from './system-error.ts';

/** Machine-readable context of an error, printed under `details` in JSON output. It must not contain secrets. */
export type ErrorDetails = Readonly<Record<string, unknown>>;

/**
 * The error class of all HyperSync packages. `message` says what happened and where, and `hint` gives the next step.
 * `code` is stable and determines the exit code and HTTP status, so match on it instead of the message or the class.
 */
export class HyperSyncError extends Error {
  readonly code: ErrorCode;
  readonly hint: string;
  readonly details: ErrorDetails;

  constructor(
    code: ErrorCode,
    message: string,
    options: { hint?: string; details?: ErrorDetails; cause?: unknown } = {},
  ) {
    super(redact(message), options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'HyperSyncError';
    this.code = code;
    this.hint = options.hint ?? ERRORS[code].hint;
    this.details = redactValues(options.details ?? {});
  }

  get exitCode(): ExitCode {
    return ERRORS[this.code].exit;
  }

  get httpStatus(): number {
    return ERRORS[this.code].http;
  }

  /** Returns the fields shared by `--output json` and `application/problem+json` responses. */
  toJSON(): { code: ErrorCode; title: string; message: string; hint: string; details: ErrorDetails } {
    return {
      code: this.code,
      title: ERRORS[this.code].title,
      message: this.message,
      hint: this.hint,
      details: this.details,
    };
  }
}

/** Checks for a HyperSyncError, including one from another copy of this module, such as in a bundle or worker. */
export function isHyperSyncError(value: unknown): value is HyperSyncError {
  return (
    value instanceof Error && value.name === 'HyperSyncError' && typeof (value as { code?: unknown }).code === 'string'
  );
}

function redactValues(details: ErrorDetails): ErrorDetails {
  const entries = Object.entries(details);
  return Object.fromEntries(entries.map(([key, value]) => [key, typeof value === 'string' ? redact(value) : value]));
}

const NO_SPACE = ['ENOSPC', 'EDQUOT', 'EROFS', 'EMLINK'];
const BAD_PATH = ['EACCES', 'EPERM', 'EEXIST', 'ENOENT', 'ENOTDIR', 'EISDIR', 'ENAMETOOLONG'];

/** Maps a failed write's system error to an error code: no space, unwritable path, or disk error. */
export function writeErrorCode(
  thrown: unknown,
): typeof codes.noSpace | typeof codes.fileUnwritable | typeof codes.diskError {
  if (hasSystemCode(thrown, ...NO_SPACE)) return codes.noSpace;
  return hasSystemCode(thrown, ...BAD_PATH) ? codes.fileUnwritable : codes.diskError;
}

/**
 * Creates the error for a failed write to `path`.
 * @param hint Replaces the default hint of the error code.
 */
export function cannotWrite(path: string, cause: unknown, hint?: string): HyperSyncError {
  const message = cause instanceof Error ? cause.message : String(cause);
  const advice =
    hint ?? (isMissingFile(cause) ? 'Create the directory first, or choose a path in an existing one.' : undefined);
  const options = advice === undefined ? { cause } : { cause, hint: advice };
  return new HyperSyncError(writeErrorCode(cause), `Cannot write ${path}: ${message}.`, options);
}

/** Converts any thrown value to a HyperSyncError. Unknown errors become HS-1001, with the original as the cause. */
export function errorFrom(thrown: unknown): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const code = thrown instanceof InvariantError ? codes.invariantBroken : codes.unexpected;
  return new HyperSyncError(code, message, { cause: thrown });
}

import { codes, HyperSyncError, LIMITS, type ErrorCode } from '@hypersync/base';

/**
 * Why the store can refuse a request. The replicated result holds only the name and one number, so that rewording a
 * message does not change the digest of the state.
 */
const REASONS = {
  malformed: () => [codes.invalidStoreRequest, 'The command is not a valid store request.'],
  full: (quota) => [codes.stateFull, `The write would grow the state beyond its quota of ${quota} bytes.`],
  'key-too-long': () => [codes.limitExceeded, `The key is longer than ${LIMITS.storeKeyBytes} bytes.`],
  'key-missing': () => [codes.invalidStoreRequest, 'The key does not exist, so its value or lease cannot be kept.'],
  'too-many-keys': (most) => [
    codes.limitExceeded,
    // At feature version 2, the refusal does not hold the limit.
    `The request covers more than ${most || LIMITS.deleteKeys} keys. Use a smaller range, or delete with a limit.`,
  ],
  compacted: (oldest) => [
    codes.revisionCompacted,
    `The revision has been compacted; the oldest available is ${oldest}.`,
  ],
  future: (current) => [codes.futureRevision, `The revision is later than the current one, which is ${current}.`],
  'lease-missing': (lease) => [codes.leaseNotFound, `Lease ${lease} does not exist.`],
  'lease-exists': (lease) => [codes.leaseExists, `Lease ${lease} already exists.`],
  'lease-forbidden': (lease) => [codes.clientForbidden, `Lease ${lease} has a key that the client may not delete.`],
  'lease-full': (lease) => [codes.limitExceeded, `Lease ${lease} would have more keys than one request may delete.`],
  'too-many-leases': () => [codes.limitExceeded, `The store would have more than ${LIMITS.leases} leases.`],
  'too-many-locks': (bytes) => [
    codes.limitExceeded,
    `More than ${LIMITS.leases} locks would be held, or their keys would have more than ${bytes} bytes together.`,
  ],
  'part-missing': () => [
    codes.operationRejected,
    'A part of the large request was discarded before the rest arrived. Nothing was written, so send it again.',
  ],
  'restore-missing': () => [codes.restoreFailed, 'The restore was abandoned, or another one has replaced it.'],
  'restore-merging': () => [codes.restoreFailed, 'The previous restore is still being merged.'],
  'restore-invalid': (offset) => [codes.restoreFailed, `The data of the restore is invalid or ends at byte ${offset}.`],
  'restore-full': (quota) => [
    codes.stateFull,
    `The restored state would exceed the quota of ${quota} bytes. Nothing was restored.`,
  ],
} satisfies Record<string, (number: number) => [ErrorCode, string]>;

/** The field of an error's details that holds the refusal's number. */
const DETAIL_NAMES: Partial<Record<keyof typeof REASONS, string>> = {
  full: 'quota',
  'restore-full': 'quota',
  compacted: 'revision',
  future: 'revision',
};
/** Starts an encoded refusal. No other result of the store starts with it. */
const MARK = 0x21;

/** A request that the store refuses before it has changed any key. */
export class Refusal extends Error {
  readonly reason: keyof typeof REASONS;
  readonly number: number;

  constructor(reason: keyof typeof REASONS, number = 0) {
    super(reason);
    this.reason = reason;
    this.number = number;
  }

  encode(): Uint8Array {
    return Uint8Array.from(Buffer.from(`!${this.reason} ${this.number}`));
  }

  toError(): HyperSyncError {
    const { reason, number } = this;
    const [code, message] = REASONS[reason](number);
    const name = DETAIL_NAMES[reason];
    return new HyperSyncError(code, message, { details: { reason, ...(name !== undefined && { [name]: number }) } });
  }
}

/** Whether a result of the store is an encoded refusal. */
export const isRefusal = (result: Uint8Array | null): result is Uint8Array => result?.[0] === MARK;

/** Throws the error that a result of the store stands for, if any. */
export function throwIfRefused(result: Uint8Array | null): void {
  if (!isRefusal(result)) return;
  const [reason, number] = Buffer.from(result).toString('latin1', 1).split(' ');
  throw new Refusal(reason as keyof typeof REASONS, Number(number)).toError();
}

import { HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';

type TrustCode = Extract<ErrorCode, `HS-12${string}`>;

/** Runs a verification step and converts anything that it throws to a trust error with `code`. */
export function withTrustError<T>(code: TrustCode, what: string, step: () => T): T {
  try {
    return step();
  } catch (thrown) {
    throw trustError(code, what, thrown);
  }
}

/** Wraps a thrown value in a trust error with `code`. An existing HS-12xx error is returned unchanged. */
export function trustError(code: TrustCode, what: string, thrown: unknown): HyperSyncError {
  if (isHyperSyncError(thrown) && thrown.code.startsWith('HS-12')) return thrown;
  const reason = thrown instanceof Error ? thrown.message : String(thrown);
  return new HyperSyncError(code, `${what}: ${reason}`, { cause: thrown });
}

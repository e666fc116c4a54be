import { codes, HyperSyncError, isHyperSyncError, systemClock, type Clock } from '@hypersync/base';
import { quotable } from '../responses.ts';

/** Credentials, and the time at which they expire, in ms since the epoch. */
export interface Expiring<T> {
  readonly value: T;
  readonly expiresAt: number;
}

/** Both clouds offer new credentials at least this long before the old ones expire. */
const RENEW_MS = 5 * 60_000;
/** Credentials are not used this close to their end, because a request takes time and clocks differ. */
const MARGIN_MS = 30_000;
/**
 * The least time between two early attempts to renew the credentials. A service may fail, or return the same
 * credentials again.
 */
const PAUSE_MS = 10_000;
const TIME_LIMIT_MS = 30_000;

/**
 * Caches the credentials of an identity. It renews them in the background, so that a short outage of the token service
 * delays no request. Concurrent callers share one request.
 *
 * @returns A function that throws HS-1827 if there are no valid credentials and `load` fails.
 */
export function renewing<T>(
  identity: string,
  load: () => Promise<Expiring<T>>,
  clock: Pick<Clock, 'now'> = systemClock,
): () => Promise<T> {
  let current: Expiring<T> | null = null;
  let pending: Promise<T> | null = null;
  let triedAt = -Infinity;
  const renew = async (): Promise<T> => {
    triedAt = clock.now();
    current = await withinTimeLimit(load()).catch((thrown: unknown) => {
      throw unavailable(identity, thrown);
    });
    return current.value;
  };
  const shared = (): Promise<T> => (pending ??= renew().finally(() => (pending = null)));
  return async () => {
    const now = clock.now();
    if (current === null || current.expiresAt - now < MARGIN_MS) return shared();
    const isDue = current.expiresAt - now < RENEW_MS && now - triedAt >= PAUSE_MS;
    if (isDue) {
      // The current credentials are still valid. A failure that lasts is reported once they have expired.
      shared().catch(() => {});
    }
    return current.value;
  };
}

/**
 * Rejects if `work` takes too long. Not every library can abort a request, and a request that hangs would block all
 * later attempts.
 */
function withinTimeLimit<T>(work: Promise<T>): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => reject(new Error(`no answer within ${TIME_LIMIT_MS / 1000} s`)), TIME_LIMIT_MS);
  return Promise.race([work, promise]).finally(() => clearTimeout(timer));
}

/** Creates HS-1827. The library's error is not kept as the cause, because it may hold the request with its token. */
function unavailable(identity: string, thrown: unknown): HyperSyncError {
  // The message of a parser quotes the response, which may hold credentials.
  const reason = thrown instanceof SyntaxError ? 'the response is malformed' : quotable((thrown as Error).message);
  return new HyperSyncError(
    codes.storeIdentityFailed,
    `No keys are set for the object store, and the ${identity} gave no credentials: ${reason}.`,
    {
      details: { identity },
      ...(isHyperSyncError(thrown) && thrown.code === codes.proxyRejected && { hint: thrown.hint }),
    },
  );
}

import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { codes, HyperSyncError, isHyperSyncError, LIMITS, systemRandom, toUtf8 } from '@hypersync/base';
import { backoffDelay, equalJitter, type Backoff } from '@hypersync/base/backoff';
import { hasSystemCode } from '@hypersync/base/system-error';
import { ServiceError } from './responses.ts';
import { storeSettings, type StoreOptions, type StoreSettings } from './settings.ts';
import type { ListedObject, ObjectStore } from './store.ts';

/** The slowest transfer rate that is tolerated. The timeout of a request grows with its size at this rate. */
const BYTES_PER_MS = 64;
const BACKOFF: Backoff = { firstMs: 200, maxMs: Infinity };

/**
 * Opens an object store, loading only its own client library. It sends no request.
 * @throws HS-1820 if the settings or credentials are missing or malformed.
 */
export async function openStore(options: StoreOptions): Promise<ObjectStore> {
  const settings = storeSettings(options);
  const { location, prefix } = settings;
  const driver =
    settings.service === 's3'
      ? (await import('./s3.ts')).createS3Driver(settings, options.env)
      : await (await import('./azure.ts')).createAzureDriver(settings, options.env);
  const { attempts = 4, timeoutMs = 15_000 } = options;
  const retrying = async <T>(what: string, size: number, request: (signal: AbortSignal) => Promise<T>): Promise<T> => {
    for (let attempt = 1; ; attempt++) {
      const signal = AbortSignal.timeout(timeoutMs + Math.floor(size / BYTES_PER_MS));
      try {
        return await request(signal);
      } catch (thrown) {
        if (isHyperSyncError(thrown) && !isConnectFailure(thrown)) throw thrown;
        if (thrown instanceof ServiceError && !thrown.isTransient)
          throw failure(codes.storeRefused, settings, what, thrown.message, thrown);
        if (attempt >= attempts)
          throw failure(codes.storeUnreachable, settings, what, signal.aborted ? 'timed out' : reasonOf(thrown));
      }
      await delay(equalJitter(backoffDelay(BACKOFF, attempt - 1), systemRandom));
    }
  };
  return {
    location,
    get: (key, maxBytes) => retrying(`read ${key}`, maxBytes, (signal) => driver.get(prefix + key, maxBytes, signal)),
    put: (key, bytes, condition) =>
      retrying(`write ${key}`, bytes.length, (signal) => driver.put(prefix + key, bytes, condition, signal)),
    delete: (key) => retrying(`delete ${key}`, 0, (signal) => driver.delete(prefix + key, signal)),
    async list(start) {
      const found: ListedObject[] = [];
      let cursor: string | null = null;
      for (let pages = 0; pages < LIMITS.storeListingPages; pages++) {
        const page = await retrying(`list ${start}`, 0, (signal) => driver.list(prefix + start, cursor, signal));
        found.push(...page.objects.map(({ key, size }) => ({ key: key.slice(prefix.length), size })));
        cursor = page.next;
        if (cursor === null) return found;
      }
      throw new HyperSyncError(codes.limitExceeded, `${location} lists more than ${LIMITS.storeListingPages} pages.`);
    },
    signedUrl: (key, seconds) =>
      retrying(`sign ${key}`, 0, (signal) => driver.signedUrl(prefix + key, seconds, signal)),
  };
}

/** Whether the storage service has refused a request because a retention period or a legal hold protects the object. */
export function isLocked(thrown: unknown): boolean {
  return isHyperSyncError(thrown) && thrown.details['isLocked'] === true;
}

/** Deletes an object that is no longer needed, and returns false if it must stay until its lock ends. */
export async function deleteUnlessLocked(store: ObjectStore, key: string): Promise<boolean> {
  try {
    await store.delete(key);
    return true;
  } catch (thrown) {
    if (isLocked(thrown)) return false;
    throw thrown;
  }
}

/**
 * Checks that a bucket enforces conditional writes. Some S3-compatible servers accept the headers and ignore them.
 * @throws HS-1822 if it does not.
 */
export async function requireConditionalWrites(store: ObjectStore): Promise<void> {
  const key = `probes/${randomUUID()}`;
  await store.put(key, toUtf8('first'));
  try {
    const { etag = '' } = (await store.get(key, 16)) ?? {};
    const isEnforced =
      !(await store.put(key, toUtf8('second'), { absent: true })) &&
      (await store.put(key, toUtf8('third'), { etag })) &&
      !(await store.put(key, toUtf8('fourth'), { etag }));
    if (isEnforced) return;
  } finally {
    await deleteUnlessLocked(store, key);
  }
  throw new HyperSyncError(codes.storeRefused, `${store.location} does not enforce conditional writes.`, {
    hint: 'Use object storage that supports If-Match and If-None-Match on PUT, which Google Cloud Storage does not. Without them, publications could be lost.',
  });
}

/**
 * Creates the error for a failed request. The library's error is not kept as the cause, because it holds the signed
 * request.
 */
function failure(
  code: typeof codes.storeRefused | typeof codes.storeUnreachable,
  { location, endpoint }: StoreSettings,
  what: string,
  reason: string,
  refusal: Partial<ServiceError> = {},
): HyperSyncError {
  const { hint, isFull } = refusal;
  return new HyperSyncError(code, `Cannot ${what} in ${location} at ${endpoint}: ${reason}.`, {
    details: {
      location,
      endpoint,
      ...(isFull === true && { isFull }),
      ...(refusal.isLocked === true && { isLocked: true }),
    },
    ...(hint === undefined ? {} : { hint }),
  });
}

/**
 * Whether an HTTP agent could not connect. Azure's library passes on only the code and the message of such an error.
 */
function isConnectFailure(thrown: unknown): boolean {
  return hasSystemCode(thrown, codes.proxyRejected, codes.registryTimeout);
}

function reasonOf(thrown: unknown): string {
  if (thrown instanceof ServiceError) return thrown.message;
  const { code, cause, message } = thrown as Error & { code?: unknown; cause?: { code?: unknown } };
  if (isConnectFailure(thrown)) return message.replace(/\.$/, '');
  return [cause?.code, code].find((value) => typeof value === 'string') ?? 'the connection failed';
}

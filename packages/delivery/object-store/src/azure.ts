import {
  BlobSASPermissions,
  BlobServiceClient,
  ContainerClient,
  generateBlobSASQueryParameters,
  RestError,
  StorageSharedKeyCredential,
  type StoragePipelineOptions,
  type UserDelegationKey,
} from '@azure/storage-blob';
import { connectionOptions } from './azure-options.ts';
import { refreshed, requiredCredential } from './credentials.ts';
import { agentsFor } from './http.ts';
import { azureIdentityOf } from './identity/source.ts';
import { readBody, redact, ServiceError } from './responses.ts';
import type { Environment, StoreSettings } from './settings.ts';
import { OBJECT_HEADERS, type Driver, type StoredObject, type WriteCondition } from './store.ts';

const HOUR_MS = 3_600_000;

const BLOB_HEADERS = {
  blobContentType: OBJECT_HEADERS['content-type'],
  blobCacheControl: OBJECT_HEADERS['cache-control'],
};

/** Creates the driver for Azure Blob Storage, which authenticates with the account's shared key or with an identity. */
export async function createAzureDriver(settings: StoreSettings, env: Environment): Promise<Driver> {
  const { bucket, endpoint, publicEndpoint } = settings;
  const agents = agentsFor(env);
  const options: StoragePipelineOptions = { ...connectionOptions(agents, endpoint), retryOptions: { maxTries: 1 } };
  const identity = azureIdentityOf(endpoint, env);
  const tokens = identity && (await import('./identity/azure.ts')).azureIdentityCredential(identity, env, agents);
  const clients = refreshed(() => {
    const credential = tokens ?? readSharedKey(env);
    return { credential, own: new ContainerClient(`${endpoint}/${bucket}`, credential, options) };
  });
  const blob = (key: string) => clients().own.getBlockBlobClient(key);

  // An identity has no account key, so it signs URLs with a user delegation key that it requests from the service.
  let lent: UserDelegationKey | null = null;
  const delegationKey = async (until: Date, abortSignal: AbortSignal): Promise<UserDelegationKey> => {
    if (lent !== null && lent.signedExpiresOn >= until) return lent;
    const service = new BlobServiceClient(endpoint, clients().credential, options);
    // The key starts in the past, because the service's clock may be behind.
    const [start, end] = [new Date(Date.now() - HOUR_MS), new Date(until.getTime() + HOUR_MS)];
    lent = await call<UserDelegationKey>({}, () => service.getUserDelegationKey(start, end, { abortSignal }));
    return lent;
  };

  return {
    get: (key, maxBytes, abortSignal) =>
      call<StoredObject | null>({ BlobNotFound: null }, async () => {
        const {
          readableStreamBody,
          etag = '',
          versionId,
        } = await blob(key).download(0, undefined, {
          abortSignal,
          maxRetryRequests: 0,
        });
        const bytes = await readBody(readableStreamBody as AsyncIterable<Uint8Array>, maxBytes, key);
        return { bytes, etag, isVersioned: versionId !== undefined };
      }),
    put: (key, bytes, condition, abortSignal) =>
      call({ BlobAlreadyExists: false, ConditionNotMet: false, BlobNotFound: false }, async () => {
        const options = { abortSignal, conditions: conditionsOf(condition), blobHTTPHeaders: BLOB_HEADERS };
        await blob(key).upload(bytes, bytes.length, options);
        return true;
      }),
    delete: (key, abortSignal) =>
      call({ BlobNotFound: undefined }, async () => {
        await blob(key).delete({ abortSignal });
      }),
    list: (prefix, cursor, abortSignal) =>
      call({}, async () => {
        const pages = clients().own.listBlobsFlat({ prefix, abortSignal });
        for await (const page of pages.byPage(cursor === null ? {} : { continuationToken: cursor })) {
          const objects = page.segment.blobItems.map(({ name, properties }) => ({
            key: name,
            // The SDK types the length as optional, but List Blobs sends it for every blob.
            size: properties.contentLength ?? 0,
          }));
          return { objects, next: page.continuationToken || null };
        }
        return { objects: [], next: null };
      }),
    async signedUrl(blobName, seconds, signal) {
      const { credential, own } = clients();
      // The library finds no name in a DNS zone endpoint, such as ACCOUNT.z18.blob.storage.azure.net.
      const account = own.accountName || new URL(endpoint).hostname.replace(/(-secondary)?\..*/, '');
      const expiresOn = new Date(Date.now() + seconds * 1000);
      const grant = { containerName: bucket, blobName, permissions: BlobSASPermissions.parse('r'), expiresOn };
      const query =
        credential instanceof StorageSharedKeyCredential
          ? generateBlobSASQueryParameters(grant, credential)
          : generateBlobSASQueryParameters(grant, await delegationKey(expiresOn, signal), account);
      return `${publicEndpoint}/${bucket}/${blobName}?${query.toString()}`;
    },
  };
}

function readSharedKey(env: Environment): StorageSharedKeyCredential {
  const account = requiredCredential(env, 'AZURE_STORAGE_ACCOUNT');
  return new StorageSharedKeyCredential(account, requiredCredential(env, 'AZURE_STORAGE_KEY'));
}

function conditionsOf(condition: WriteCondition | undefined): { ifMatch?: string; ifNoneMatch?: string } {
  if (condition === undefined) return {};
  return 'etag' in condition ? { ifMatch: condition.etag } : { ifNoneMatch: '*' };
}

/** Runs a request. `expected` gives the result for each error code that is not a failure. */
async function call<T>(expected: Readonly<Record<string, NoInfer<T>>>, request: () => Promise<T>): Promise<T> {
  try {
    return await request();
  } catch (thrown) {
    if (!(thrown instanceof RestError) || thrown.statusCode === undefined) throw thrown;
    const code = thrown.response?.headers.get('x-ms-error-code') ?? thrown.code;
    if (code !== undefined && Object.hasOwn(expected, code)) return expected[code] as T;
    // Without a parsed reason, the library's message is the raw body.
    const { message } = (thrown.details ?? {}) as { message?: unknown };
    const token = thrown.request?.headers.get('authorization')?.split(' ').at(-1);
    throw new ServiceError(thrown.statusCode, code, typeof message === 'string' ? redact(message, [token]) : '');
  }
}

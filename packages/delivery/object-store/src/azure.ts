import { BlobSASPermissions, ContainerClient, RestError, StorageSharedKeyCredential } from '@azure/storage-blob';
import { refreshed, requiredCredential } from './credentials.ts';
import { readBody, ServiceError } from './responses.ts';
import type { Environment, StoreSettings } from './settings.ts';
import { OBJECT_HEADERS, type Driver, type StoredObject, type WriteCondition } from './store.ts';

const BLOB_HEADERS = {
  blobContentType: OBJECT_HEADERS['content-type'],
  blobCacheControl: OBJECT_HEADERS['cache-control'],
};

/** Creates the driver for Azure Blob Storage, which authenticates with the account's shared key. */
export function createAzureDriver({ bucket, endpoint, publicEndpoint }: StoreSettings, env: Environment): Driver {
  const clients = refreshed(() => {
    const account = requiredCredential(env, 'AZURE_STORAGE_ACCOUNT');
    const credential = new StorageSharedKeyCredential(account, requiredCredential(env, 'AZURE_STORAGE_KEY'));
    const container = (url: string): ContainerClient =>
      new ContainerClient(`${url}/${bucket}`, credential, { retryOptions: { maxTries: 1 } });
    return { own: container(endpoint), public: container(publicEndpoint) };
  });
  const blob = (key: string) => clients().own.getBlockBlobClient(key);
  return {
    get: (key, maxBytes, abortSignal) =>
      call<StoredObject | null>({ BlobNotFound: null }, async () => {
        const { readableStreamBody, etag = '' } = await blob(key).download(0, undefined, {
          abortSignal,
          maxRetryRequests: 0,
        });
        return { bytes: await readBody(readableStreamBody as AsyncIterable<Uint8Array>, maxBytes, key), etag };
      }),
    put: (key, bytes, condition, abortSignal) =>
      call({ BlobAlreadyExists: false, ConditionNotMet: false, BlobNotFound: false }, async () => {
        const options = { abortSignal, conditions: conditionsOf(condition), blobHTTPHeaders: BLOB_HEADERS };
        await blob(key).upload(bytes, bytes.length, options);
        return true;
      }),
    delete: (key, abortSignal) =>
      call({ BlobNotFound: undefined }, async () => void (await blob(key).delete({ abortSignal }))),
    list: (prefix, cursor, abortSignal) =>
      call({}, async () => {
        const pages = clients().own.listBlobsFlat({ prefix, abortSignal });
        for await (const page of pages.byPage(cursor === null ? {} : { continuationToken: cursor })) {
          const objects = page.segment.blobItems.map(({ name, properties }) => ({
            key: name,
            size: properties.contentLength ?? 0,
          }));
          return { objects, next: page.continuationToken || null };
        }
        return { objects: [], next: null };
      }),
    signedUrl: (key, seconds) =>
      clients()
        .public.getBlobClient(key)
        .generateSasUrl({
          permissions: BlobSASPermissions.parse('r'),
          expiresOn: new Date(Date.now() + seconds * 1000),
        }),
  };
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
    throw new ServiceError(thrown.statusCode, code);
  }
}

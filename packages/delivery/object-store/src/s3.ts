import { getFips, hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { LIMITS, sha256Hex } from '@hypersync/base';
import { AwsV4Signer } from 'aws4fetch';
import { optionalCredential, refreshed, requiredCredential } from './credentials.ts';
import { agentsFor, send } from './http.ts';
import { awsIdentityKeys, type AwsKeys } from './identity/aws.ts';
import { awsIdentityOf } from './identity/source.ts';
import { readBody, redact, ServiceError } from './responses.ts';
import { bucketUrl } from './s3-address.ts';
import type { Environment, StoreSettings } from './settings.ts';
import { OBJECT_HEADERS, type Driver, type ObjectPage, type WriteCondition } from './store.ts';

interface S3Request {
  readonly method: string;
  readonly path: string;
  readonly signal: AbortSignal;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
}

const READ_DENIED =
  'Allow s3:GetObject on the objects and s3:ListBucket on the bucket. ' +
  'Without s3:ListBucket, S3 also answers 403 for an object that does not exist.';

/** The keys that signed the request of each response, which its error must not repeat. */
const sentKeys = new WeakMap<IncomingMessage, AwsKeys>();

/** Creates the driver for the S3 API, with Signature Version 4. */
export function createS3Driver({ bucket, endpoint, publicEndpoint, region }: StoreSettings, env: Environment): Driver {
  const [base, publicBase] = [bucketUrl(endpoint, bucket), bucketUrl(publicEndpoint, bucket)];
  const agents = agentsFor(env);
  const identity = awsIdentityOf(endpoint, env);
  const keys = identity === null ? refreshed(() => readKeys(env)) : awsIdentityKeys(identity, region, env, agents);
  // The signer keeps a derived key for each day and secret, so each set of keys gets its own cache, which is dropped
  // with the keys.
  const caches = new WeakMap<AwsKeys, Map<string, ArrayBuffer>>();
  const signing = async () => {
    const current = await keys();
    const cache = caches.get(current) ?? new Map<string, ArrayBuffer>();
    caches.set(current, cache);
    return { ...current, service: 's3', region, cache };
  };
  const request = async ({ method, path, signal, headers, body }: S3Request): Promise<IncomingMessage> => {
    // Signing the digest makes the service reject a body that was damaged on its way.
    const all = { ...headers, 'x-amz-content-sha256': sha256Hex(body ?? new Uint8Array()) };
    const signer = await signing();
    const signed = await new AwsV4Signer({ ...signer, method, url: `${base}${path}`, headers: all }).sign();
    // A compressed response would have a weak ETag, which cannot be the condition of a write.
    signed.headers.set('accept-encoding', 'identity');
    const response = await send(agents, signed.url, {
      method,
      headers: Object.fromEntries(signed.headers),
      body,
      signal,
    });
    sentKeys.set(response, signer);
    return response;
  };
  return {
    async get(key, maxBytes, signal) {
      const response = await request({ method: 'GET', path: `/${key}`, signal });
      if (!isOk(response)) return expectFailure(response, ['NoSuchKey'], READ_DENIED).then(() => null);
      // An object that was written while versioning was off has the version "null".
      const { etag = '', 'x-amz-version-id': version = 'null' } = response.headers;
      return { bytes: await readBody(response, maxBytes, key), etag, isVersioned: version !== 'null' };
    },
    async put(key, body, condition, signal) {
      const headers = { ...OBJECT_HEADERS, ...checksumHeader(body), ...conditionHeaders(condition) };
      const response = await request({ method: 'PUT', path: `/${key}`, signal, headers, body });
      if (isOk(response)) await textOf(response);
      else await expectFailure(response, condition === undefined ? [] : ['PreconditionFailed', 'NoSuchKey']);
      return isOk(response);
    },
    async delete(key, signal) {
      const response = await request({ method: 'DELETE', path: `/${key}`, signal });
      if (isOk(response)) await textOf(response);
      else await expectFailure(response, ['NoSuchKey'], 'Allow s3:DeleteObject on the objects.');
    },
    async list(prefix, cursor, signal) {
      const from = cursor === null ? '' : `&continuation-token=${encodeURIComponent(cursor)}`;
      const path = `?list-type=2&prefix=${encodeURIComponent(prefix)}${from}`;
      const response = await request({ method: 'GET', path, signal });
      if (!isOk(response)) await expectFailure(response, []);
      return parsePage(await textOf(response));
    },
    async signedUrl(key, seconds) {
      const url = `${publicBase}/${key}?X-Amz-Expires=${seconds}`;
      return (await new AwsV4Signer({ ...(await signing()), url, signQuery: true }).sign()).url.href;
    },
  };
}

function readKeys(env: Environment): AwsKeys {
  const sessionToken = optionalCredential(env, 'AWS_SESSION_TOKEN');
  return {
    accessKeyId: requiredCredential(env, 'AWS_ACCESS_KEY_ID'),
    secretAccessKey: requiredCredential(env, 'AWS_SECRET_ACCESS_KEY'),
    ...(sessionToken === undefined ? {} : { sessionToken }),
  };
}

/**
 * Returns the checksum header of a write, which a bucket with a default retention requires. Every S3-compatible service
 * knows MD5, whereas some refuse the newer headers, so SHA-256 is sent only where FIPS mode forbids MD5.
 */
function checksumHeader(body: Uint8Array): Record<string, string> {
  return getFips() === 1
    ? { 'x-amz-sdk-checksum-algorithm': 'SHA256', 'x-amz-checksum-sha256': hash('sha256', body, 'base64') }
    : { 'content-md5': hash('md5', body, 'base64') };
}

const isOk = ({ statusCode = 0 }: IncomingMessage): boolean => statusCode >= 200 && statusCode < 300;

function conditionHeaders(condition: WriteCondition | undefined): Record<string, string> {
  if (condition === undefined) return {};
  return 'etag' in condition ? { 'if-match': condition.etag } : { 'if-none-match': '*' };
}

/** Throws the error in a response, unless its code is one of `expected`. `deniedHint` explains `AccessDenied`. */
async function expectFailure(
  response: IncomingMessage,
  expected: readonly string[],
  deniedHint?: string,
): Promise<void> {
  const xml = await textOf(response);
  const [code = ''] = elements(xml, 'Code').map(unescapeXml);
  if (expected.includes(code)) return;
  const { sessionToken, secretAccessKey } = sentKeys.get(response) ?? {};
  const hide = (text: string): string => redact(text, [sessionToken, secretAccessKey]);
  const reason = hide(unescapeXml(elements(xml, 'Message')[0] ?? ''));
  throw new ServiceError(
    response.statusCode ?? 0,
    hide(code),
    reason,
    code === 'AccessDenied' ? deniedHint : undefined,
  );
}

async function textOf(body: IncomingMessage): Promise<string> {
  return Buffer.from(await readBody(body, LIMITS.storeResponseBytes, 'A response of the object store')).toString();
}

function parsePage(xml: string): ObjectPage {
  if (!xml.includes('<ListBucketResult')) throw new ServiceError(200, 'NotAListing');
  const objects = elements(xml, 'Contents').map((entry) => {
    const [key] = elements(entry, 'Key');
    const size = Number(elements(entry, 'Size')[0]);
    if (key === undefined || !Number.isSafeInteger(size)) throw new ServiceError(200, 'MalformedListing');
    return { key: unescapeXml(key), size };
  });
  const [next] = elements(xml, 'IsTruncated')[0] === 'true' ? elements(xml, 'NextContinuationToken') : [];
  return { objects, next: next === undefined ? null : unescapeXml(next) };
}

/** Returns the content of each element with a name. The elements that are read have no attributes and do not nest. */
function elements(xml: string, name: string): readonly string[] {
  return xml
    .split(`<${name}>`)
    .slice(1)
    .map((rest) => rest.slice(0, rest.indexOf(`</${name}>`)));
}

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

function unescapeXml(text: string): string {
  return text.replaceAll(
    /<!\[CDATA\[(.*?)(?:]]>|$)|&(amp|lt|gt|quot|apos);|&#(\d{1,6}|x[\dA-Fa-f]{1,5});/gs,
    (_, literal?: string, name?: string, number?: string) =>
      literal ?? ENTITIES[name ?? ''] ?? String.fromCodePoint(Number(`0${number}`)),
  );
}

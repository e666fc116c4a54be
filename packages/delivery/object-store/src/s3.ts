import { LIMITS, sha256Hex } from '@hypersync/base';
import { AwsV4Signer } from 'aws4fetch';
import { optionalCredential, refreshed, requiredCredential } from './credentials.ts';
import { readBody, ServiceError } from './responses.ts';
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

/** Creates the driver for the S3 API, with Signature Version 4. */
export function createS3Driver({ bucket, endpoint, publicEndpoint, region }: StoreSettings, env: Environment): Driver {
  const [base, publicBase] = [bucketUrl(endpoint, bucket), bucketUrl(publicEndpoint, bucket)];
  const signing = refreshed(() => {
    const sessionToken = optionalCredential(env, 'AWS_SESSION_TOKEN');
    return {
      accessKeyId: requiredCredential(env, 'AWS_ACCESS_KEY_ID'),
      secretAccessKey: requiredCredential(env, 'AWS_SECRET_ACCESS_KEY'),
      ...(sessionToken === undefined ? {} : { sessionToken }),
      service: 's3',
      region,
      cache: new Map<string, ArrayBuffer>(),
    };
  });
  const send = async ({ method, path, signal, headers, body }: S3Request): Promise<Response> => {
    // Signing the digest makes the store reject a body that was damaged on its way.
    const all = { ...headers, 'x-amz-content-sha256': sha256Hex(body ?? new Uint8Array()) };
    const url = `${base}${path}`;
    const signed = await new AwsV4Signer({ ...signing(), method, url, headers: all }).sign();
    // A compressed response would have a weak ETag, which cannot be the condition of a write.
    signed.headers.set('accept-encoding', 'identity');
    const content = (body ?? null) as Uint8Array<ArrayBuffer> | null;
    return fetch(signed.url, { method, headers: signed.headers, body: content, signal, redirect: 'manual' });
  };
  return {
    async get(key, maxBytes, signal) {
      const response = await send({ method: 'GET', path: `/${key}`, signal });
      if (response.ok)
        return { bytes: await readBody(response.body, maxBytes, key), etag: response.headers.get('etag') ?? '' };
      await expectFailure(response, ['NoSuchKey'], READ_DENIED);
      return null;
    },
    async put(key, body, condition, signal) {
      const headers = { ...OBJECT_HEADERS, ...conditionHeaders(condition) };
      const response = await send({ method: 'PUT', path: `/${key}`, signal, headers, body });
      if (response.ok) await response.body?.cancel();
      else await expectFailure(response, condition === undefined ? [] : ['PreconditionFailed', 'NoSuchKey']);
      return response.ok;
    },
    async delete(key, signal) {
      const response = await send({ method: 'DELETE', path: `/${key}`, signal });
      if (response.ok) await response.body?.cancel();
      else await expectFailure(response, ['NoSuchKey']);
    },
    async list(prefix, cursor, signal) {
      const from = cursor === null ? '' : `&continuation-token=${encodeURIComponent(cursor)}`;
      const path = `?list-type=2&prefix=${encodeURIComponent(prefix)}${from}`;
      const response = await send({ method: 'GET', path, signal });
      if (!response.ok) await expectFailure(response, []);
      return parsePage(await textOf(response));
    },
    async signedUrl(key, seconds) {
      const url = `${publicBase}/${key}?X-Amz-Expires=${seconds}`;
      return (await new AwsV4Signer({ ...signing(), url, signQuery: true }).sign()).url.href;
    },
  };
}

function conditionHeaders(condition: WriteCondition | undefined): Record<string, string> {
  if (condition === undefined) return {};
  return 'etag' in condition ? { 'if-match': condition.etag } : { 'if-none-match': '*' };
}

/** Throws the error in a response, unless its code is one of `expected`. `deniedHint` explains `AccessDenied`. */
async function expectFailure(response: Response, expected: readonly string[], deniedHint?: string): Promise<void> {
  const [code] = elements(await textOf(response), 'Code');
  if (code === undefined || !expected.includes(code))
    throw new ServiceError(response.status, code, code === 'AccessDenied' ? deniedHint : undefined);
}

async function textOf({ body }: Response): Promise<string> {
  return Buffer.from(await readBody(body, LIMITS.storeResponseBytes, 'A response of the object store')).toString();
}

function parsePage(xml: string): ObjectPage {
  if (!xml.includes('<ListBucketResult')) throw new ServiceError(200, 'NotAListing');
  const objects = elements(xml, 'Contents').map((entry) => ({
    key: unescapeXml(elements(entry, 'Key')[0] ?? ''),
    size: Number(elements(entry, 'Size')[0]),
  }));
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
  return text.replaceAll(/&(amp|lt|gt|quot|apos);/g, (_, name: string) => ENTITIES[name] ?? '');
}

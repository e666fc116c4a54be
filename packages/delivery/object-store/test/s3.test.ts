import { hash } from 'node:crypto';
import { describe, expect, it, onTestFinished } from 'vitest';
import { deleteUnlessLocked, openStore, requireConditionalWrites, type ObjectStore } from '../src/index.ts';
import { refuse, startProxy, type Exchange } from './proxy.ts';

const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: 'sh0rt/+' };

/** Opens a store whose every request is answered by `answer`. */
async function storeWith(answer: (exchange: Exchange) => unknown): Promise<ObjectStore> {
  const server = await startProxy('http://127.0.0.1:1', async (exchange) => void answer(exchange));
  onTestFinished(async () => server[Symbol.asyncDispose]());
  return openStore({ location: 's3://acme', endpoint: server.endpoint, env, attempts: 1 });
}

describe('the URL of an object', () => {
  it.each([
    ['https://s3.us-east-1.amazonaws.com', 'https://s3.us-east-1.amazonaws.com/acme'],
    ['https://acme.example.com', 'https://acme.example.com/acme'],
    ['https://s3-fips.us-east-2.amazonaws.com', 'https://acme.s3-fips.us-east-2.amazonaws.com'],
    ['https://s3-fips.dualstack.us-east-2.amazonaws.com', 'https://acme.s3-fips.dualstack.us-east-2.amazonaws.com'],
    ['https://acme.s3-fips.us-east-2.amazonaws.com', 'https://acme.s3-fips.us-east-2.amazonaws.com'],
    ['https://s3-fips.us-iso-east-1.c2s.ic.gov', 'https://acme.s3-fips.us-iso-east-1.c2s.ic.gov'],
    ['https://acme.s3.eusc-de-east-1.amazonaws.eu', 'https://acme.s3.eusc-de-east-1.amazonaws.eu'],
    ['https://{bucket}.store.example:9000', 'https://acme.store.example:9000'],
  ])('at %s starts with %s', async (endpoint, expected) => {
    const store = await openStore({ location: 's3://acme/tree', endpoint, env });
    expect((await store.signedUrl('head.json', 60)).split('?')[0]).toBe(`${expected}/tree/head.json`);
  });

  it('cannot have a bucket with a dot in the host name of a FIPS endpoint', async () => {
    const options = { location: 's3://acme.registry', endpoint: 'https://s3-fips.us-east-2.amazonaws.com', env };
    await expect(openStore(options)).rejects.toMatchObject({ code: 'HS-1820' });
  });
});

it.each([
  ['AccessDenied', true],
  ['SignatureDoesNotMatch', false],
])('a read that fails with %s names s3:ListBucket: %s', async (code, isNamed) => {
  const store = await storeWith((exchange) => refuse(exchange, 403, code));
  const error: unknown = await store.get('head.json', 1).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'HS-1822' });
  expect((error as { hint: string }).hint.includes('s3:ListBucket')).toBe(isNamed);
});

it.each([
  [403, 'QuotaExceeded', true],
  [507, 'XMinioStorageFull', true],
  [429, 'QuotaExceeded', undefined],
  [403, 'AccessDenied', undefined],
])('a write that fails with %i %s says that the bucket is full: %s', async (status, code, isFull) => {
  const store = await storeWith((exchange) => refuse(exchange, status, code));
  const error: unknown = await store.put('a', new Uint8Array(1)).catch((thrown: unknown) => thrown);
  expect((error as { details: { isFull?: true } }).details.isFull).toBe(isFull);
});

it('sends the checksum that a bucket with a default retention demands, and the length', async () => {
  const bytes = new Uint8Array([1, 2, 3]);
  let headers: unknown;
  const store = await storeWith(({ request, response }) => {
    headers = request.headers;
    response.end();
  });
  await store.put('a', bytes);
  expect(headers).toMatchObject({ 'content-md5': hash('md5', bytes, 'base64'), 'content-length': '3' });
});

it("quotes the service's reason without a token or a control character in it", async () => {
  const reason = `The token ${'t0+/'.repeat(50)} is \u001b[0mnot valid &amp; old.\nRequestId:1`;
  const store = await storeWith((exchange) => refuse(exchange, 400, 'InvalidToken', reason));
  await expect(store.get('a', 1)).rejects.toThrow('HTTP 400 InvalidToken (The token ... is [0mnot valid & old).');
});

it('leaves out a short token that the service repeats', async () => {
  const store = await storeWith((exchange) => refuse(exchange, 400, 'InvalidToken', 'Bad sh0rt/+ or sh0rt%2F%2B here'));
  await expect(store.get('a', 1)).rejects.toThrow('(Bad ... or ... here)');
});

it("reads CDATA sections and character references in the service's error", async () => {
  const reason = '\n <![CDATA[Not &amp;]]> &#39;valid&#x27;';
  const store = await storeWith((exchange) => refuse(exchange, 400, '<![CDATA[InvalidRequest]]>', reason));
  await expect(store.get('a', 1)).rejects.toThrow("HTTP 400 InvalidRequest (Not &amp; 'valid').");
});

it.each([
  [403, 'AccessDenied', 'Access Denied because object protected by object lock.', false],
  [400, 'InvalidRequest', 'Object is WORM protected and cannot be overwritten', false],
  [403, 'RetentionPolicyNotMet', '', false],
  [403, 'AccessDenied', 'Access Denied', 'HS-1822'],
  [403, 'AccessDenied', 'User: arn:aws:iam::1:role/immutable-backups is not authorized', 'HS-1822'],
])('tells a lock from another refusal of a deletion: %i %s %s', async (status, code, reason, outcome) => {
  const store = await storeWith((exchange) => refuse(exchange, status, code, reason));
  expect(await deleteUnlessLocked(store, 'a').catch((error: { code: string }) => error.code)).toBe(outcome);
});

it('a bucket that ignores the conditions of writes, as Google Cloud Storage does, cannot hold a tree', async () => {
  const store = await storeWith(({ response }) => response.writeHead(200, { etag: '"1"' }).end());
  await expect(requireConditionalWrites(store)).rejects.toMatchObject({ hint: expect.stringContaining('Google') });
});

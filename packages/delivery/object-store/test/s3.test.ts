import { afterEach, describe, expect, it, vi } from 'vitest';
import { openStore } from '../src/index.ts';

const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };

afterEach(() => void vi.unstubAllGlobals());

describe('the URL of an object', () => {
  it.each([
    ['https://s3.us-east-1.amazonaws.com', 'https://s3.us-east-1.amazonaws.com/acme'],
    ['https://acme.example.com', 'https://acme.example.com/acme'],
    ['https://s3-fips.us-east-2.amazonaws.com', 'https://acme.s3-fips.us-east-2.amazonaws.com'],
    ['https://s3-fips.dualstack.us-east-2.amazonaws.com', 'https://acme.s3-fips.dualstack.us-east-2.amazonaws.com'],
    ['https://acme.s3-fips.us-east-2.amazonaws.com', 'https://acme.s3-fips.us-east-2.amazonaws.com'],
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
  vi.stubGlobal('fetch', async () => new Response(`<Error><Code>${code}</Code></Error>`, { status: 403 }));
  const store = await openStore({ location: 's3://acme', endpoint: 'http://127.0.0.1:1', env });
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
  vi.stubGlobal('fetch', async () => new Response(`<Error><Code>${code}</Code></Error>`, { status }));
  const store = await openStore({ location: 's3://acme', endpoint: 'http://127.0.0.1:1', env, attempts: 1 });
  const error: unknown = await store.put('a', new Uint8Array(1)).catch((thrown: unknown) => thrown);
  expect((error as { details: { isFull?: true } }).details.isFull).toBe(isFull);
});

// These tests load no credential library and send no request. test/e2e/buckets runs the libraries in a namespace.
import { setImmediate as settle } from 'node:timers/promises';
import { globSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { renewing } from '../src/identity/renewing.ts';
import { identityOf } from '../src/index.ts';

const [AWS, AZURE] = ['https://s3.eu-west-1.amazonaws.com', 'https://acme.blob.core.usgovcloudapi.net'];
const MINUTE = 60_000;

it.each([
  ['s3', AWS, {}, 'instance role'],
  ['s3', AWS, { AWS_EC2_METADATA_DISABLED: 'true' }, null],
  ['s3', AWS, { AWS_CONTAINER_CREDENTIALS_FULL_URI: 'u' }, 'container role'],
  ['s3', AWS, { AWS_CONTAINER_CREDENTIALS_FULL_URI: 'u', AWS_WEB_IDENTITY_TOKEN_FILE: 'f' }, 'web identity token'],
  ['s3', AWS, { AWS_ACCESS_KEY_ID_FILE: 'f', AWS_WEB_IDENTITY_TOKEN_FILE: 'f' }, null],
  ['s3', AWS, { AWS_SECRET_ACCESS_KEY: 'half a pair' }, null],
  ['s3', 'https://s3.amazonaws.com.example', {}, null],
  ['s3', 'http://127.0.0.1:1', {}, null],
  ['azure', AZURE, { AZURE_STORAGE_ACCOUNT: 'acme' }, 'managed identity'],
  ['azure', AZURE, { AZURE_FEDERATED_TOKEN_FILE: 'f' }, 'workload identity'],
  ['azure', AZURE, { AZURE_FEDERATED_TOKEN_FILE: 'f', AZURE_STORAGE_KEY: 'k' }, null],
  ['azure', 'https://blob.example', { AZURE_FEDERATED_TOKEN_FILE: 'f' }, null],
  ['azure', 'https://127.0.0.1:1', {}, null],
] as const)('the identity for %s at %s with %j is %s', (service, endpoint, env, identity) => {
  expect(identityOf({ service, endpoint }, env)).toBe(identity);
});

it('the instance role is used in every partition that the AWS SDK knows', () => {
  const [path] = globSync(`${import.meta.dirname}/../../../../node_modules/@aws-sdk/core/dist-es/**/partitions.js`);
  const domains = [...readFileSync(path!, 'utf8').matchAll(/[dD]nsSuffix"?: "([^"]+)"/g)].map(([, domain]) => domain);
  expect(domains).toContain('amazonaws.eu');
  const identities = domains.map((domain) => identityOf({ service: 's3', endpoint: `https://s3.r-1.${domain}` }, {}));
  expect(new Set(identities)).toEqual(new Set(['instance role']));
});

describe('the credentials of an identity', () => {
  function service() {
    const state = { now: 0, loads: 0, failure: null as Error | null };
    const load = async () => {
      state.loads++;
      if (state.failure !== null) throw state.failure;
      return { value: state.loads, expiresAt: state.now + 60 * MINUTE };
    };
    return { state, current: renewing('instance role', load, { now: () => state.now }) };
  }

  it('are loaded once for all callers, and renewed in the background before they expire', async () => {
    const { state, current } = service();
    expect(await Promise.all([current(), current()])).toEqual([1, 1]);
    state.now = 50 * MINUTE;
    expect([await current(), state.loads]).toEqual([1, 1]);
    state.now = 56 * MINUTE;
    expect(await current()).toBe(1);
    await settle();
    expect(await current()).toBe(2);
  });

  it('stay in use during an outage until they expire, and come back after it', async () => {
    const { state, current } = service();
    await current();
    Object.assign(state, { now: 56 * MINUTE, failure: new Error('The service is down.') });
    await current();
    await settle();
    expect([await current(), state.loads]).toEqual([1, 2]);
    state.now = 60 * MINUTE;
    await expect(current()).rejects.toMatchObject({ code: 'HS-1827', message: expect.stringContaining('is down') });
    state.failure = null;
    expect(await current()).toBe(4);
  });

  it('are not quoted from a malformed response', async () => {
    const { state, current } = service();
    state.failure = new SyntaxError('"{"Token": "hush" is not valid JSON');
    await expect(current()).rejects.toThrow(/gave no credentials: the response is malformed\.$/);
  });
});

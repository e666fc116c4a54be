import { LIMITS } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { inServedCluster, type ServedCluster } from '../../../../test/world/served-cluster.ts';
import { askAt, shareCluster } from './simulated.ts';

describe('values over REST', () => {
  let members: ServedCluster['members'];
  shareCluster({ mechanisms: ['raft'] }, (cluster) => (members = cluster.members));
  const propose = (body: unknown, headers: Record<string, string> = {}) =>
    askAt(members[0].api, '/v1/proposals', { body, headers });
  const read = async (path: string) => (await askAt(members[1].api, `/v1/values/${path}`)).body;

  it.each(['app/db/host', '/leading', 'trailing/', 'a//b', '100%/ü ?#;', 'a%2Fb', ''])(
    'reads the key %j with its slashes encoded or not',
    async (key) => {
      await propose({ key, value: `of ${key}` });
      const encoded = encodeURIComponent(key);
      for (const path of [encoded, encoded.replaceAll('%2F', '/')])
        expect(await read(path)).toMatchObject({ key, values: [`of ${key}`] });
    },
  );

  it('names the allowed method for a key with slashes', async () => {
    expect((await askAt(members[0].api, '/v1/values/a/b', { method: 'POST' })).status).toBe(405);
  });

  it.each(
    [{ claim: 'c-1', needed: true }, [1, null], 0, 1.5, false, {}, { base64: 'YQ==', name: 'a' }].map((v) => [v]),
  )('stores %j as JSON text, and compares with it', async (value) => {
    expect((await propose({ key: 'json', value })).body).toMatchObject({ success: true, value });
    expect((await read('json'))['values']).toEqual([JSON.stringify(value)]);
    expect((await propose({ key: 'json', value: null, expected: value })).body['success']).toBe(true);
  });

  it.each([
    ...['"Y"', '"YQ="', '"YR=="', '"===="', '"Y Q=="', '"-_-_"', '5', 'null'].map((text) => `{"base64":${text}}`),
    '{"id":12345678901234567890}',
    '1e999',
    '{"amt":12345678.123456789012}',
    '[1e-400]',
    '"\\ud800"',
  ])('rejects %s, which it cannot store exactly', async (value) => {
    const body = `{"key":"invalid","value":${value}}`;
    expect((await propose(body)).body['code']).toBe('HS-2306');
    expect((await propose(body, { 'idempotency-key': crypto.randomUUID() })).body['code']).toBe('HS-2306');
    expect((await read('invalid'))['values']).toEqual([]);
  });

  it.each([
    ['binary data', Buffer.of(0xff, 0, 0xfe)],
    ['an empty value', Buffer.of()],
    ['a byte-order mark', Buffer.from('\ufeffa')],
    ['text that looks like base64', Buffer.from('{"base64":"YQ=="}')],
    ['long text that needs escapes', Buffer.alloc(LIMITS.proposalBytes / 2 - 100)],
  ])('accepts its own encoding of %s as input', async (_name, bytes) => {
    await propose({ key: 'again', value: { base64: bytes.toString('base64') } });
    const [value] = (await read('again'))['values'] as unknown[];
    expect((await propose({ key: 'again', value, expected: value })).body['success']).toBe(true);
    expect(bytes.equals((await members[0].node.read('again')).values[0]!)).toBe(true);
  });

  it('points to leases if a put has a TTL', async () => {
    const { body } = await askAt(members[0].api, '/v1/values/k', { method: 'PUT', body: { value: 'v', ttl: 5 } });
    expect(JSON.stringify(body)).toContain('POST /v1/leases');
  });

  it('accepts the deepest transaction', async () => {
    let body: object = { success: [{ get: { key: 'k' } }] };
    for (let depth = 1; depth < LIMITS.txnOperations; depth++) body = { success: [{ transaction: body }] };
    expect((await askAt(members[0].api, '/v1/transactions', { body })).body['succeeded']).toBe(true);
  });

  it.each([LIMITS.defaultStoreRequestBytes, LIMITS.storeRequestBytes])(
    'accepts binary values up to a limit of %i bytes',
    async (requestBytes) => {
      await members[0].node.migration.start({ mechanism: 'raft', store: { requestBytes } });
      const valueOf = (bytes: number) => ({ base64: Buffer.alloc(bytes, 0xff).toString('base64') });
      const put = (value: object) => askAt(members[0].api, '/v1/values/k', { method: 'PUT', body: { value } });
      const largest = valueOf(requestBytes - 1);
      expect((await put(largest)).status).toBe(200);
      expect((await read('k'))['values']).toEqual([largest]);

      const value = valueOf(requestBytes);
      const body = { success: [{ put: { key: 'k', value } }] };
      const refused = [put(value), propose({ key: 'k', value }), askAt(members[0].api, '/v1/transactions', { body })];
      for (const answer of refused) expect((await answer).body['detail']).toContain(`the limit is ${requestBytes}`);
    },
  );

  it('accepts the null key of a decision', async () => {
    expect((await propose({ key: null, value: 'plain' })).body).toMatchObject({ success: true, answer: null });
  });

  it('returns the current value only when a comparison fails', async () => {
    const swap = async (expected: unknown) => (await propose({ key: 'lock', value: 'mine', expected })).body;
    expect(await swap('other')).toMatchObject({ success: false, current: null });
    expect(await swap(null)).not.toHaveProperty('current');
    expect(await swap(null)).toMatchObject({ success: false, current: 'mine' });
  });
});

it('recognizes a retry at another crdt member, and merges concurrent mutations', () =>
  inServedCluster({ mechanisms: ['crdt'] }, async ({ members: [first, other] }) => {
    const request = { body: { key: 'color', value: 'blue' }, headers: { 'idempotency-key': 'k-1' } };
    const held = async (): Promise<unknown> => (await askAt(other.api, '/v1/values/color')).body['values'];
    await askAt(first.api, '/v1/proposals', request);
    await askAt(first.api, '/v1/proposals', { body: { key: 'color', value: 'red' } });
    await eventually(async () => expect(await held()).toEqual(['red']));
    await askAt(other.api, '/v1/proposals', request);
    expect(await held()).toEqual(['red']);
    // five more on a counter, from both sides at once: tag, action, sign, amount
    const add = { body: { key: 'seen', value: { base64: 'AQEABQ==' }, mutates: true } };
    await Promise.all([askAt(first.api, '/v1/proposals', add), askAt(other.api, '/v1/proposals', add)]);
    const seen = async (): Promise<unknown> => (await askAt(other.api, '/v1/values/seen')).body['values'];
    await eventually(async () => expect(await seen()).toEqual([Buffer.of(1, 0, 10).toString()]));
    expect(
      (await askAt(first.api, '/v1/values?prefix=c', { method: 'DELETE', headers: { 'idempotency-key': 'k-2' } })).body[
        'code'
      ],
    ).toBe('HS-2306');
  }));

it('refuses an Idempotency-Key under quorum, where a retry at another member would undo a later write', () =>
  inServedCluster({ mechanisms: ['quorum'] }, async ({ members: [{ api }] }) => {
    const headers = { 'idempotency-key': 'k-1' };
    await askAt(api, '/v1/proposals', { body: { key: 'color', value: 'red' } });
    const answers = [
      await askAt(api, '/v1/proposals', { headers, body: { key: 'color', value: 'blue' } }),
      await askAt(api, '/v1/values/color', { headers, method: 'PUT', body: { value: 'blue' } }),
      await askAt(api, '/v1/values/color', { headers, method: 'DELETE' }),
    ];
    for (const { body } of answers) expect(body['detail']).toContain('cannot recognize a retry');
    expect((await askAt(api, '/v1/values/color')).body['values']).toEqual(['red']);
  }));

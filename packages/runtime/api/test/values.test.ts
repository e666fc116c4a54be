import { LIMITS } from '@hypersync/base';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ask, startRunning, type Running } from './running.ts';

describe('values over REST', () => {
  let running: Running;
  beforeAll(async () => {
    running = await startRunning();
    await running.nodes[0]!.propose('first', { timeoutMs: 20_000 });
  });
  afterAll(() => running[Symbol.asyncDispose]());
  const propose = (body: unknown, headers: Record<string, string> = {}) =>
    ask(running.apis[0]!, '/v1/proposals', { body, headers });
  const read = async (path: string) => (await ask(running.apis[1]!, `/v1/values/${path}`)).body;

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
    expect((await ask(running.apis[0]!, '/v1/values/a/b', { method: 'POST' })).status).toBe(405);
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
    expect(bytes.equals((await running.nodes[0]!.read('again')).values[0]!)).toBe(true);
  });

  it('accepts the deepest transaction', async () => {
    let body: object = { success: [{ get: { key: 'k' } }] };
    for (let depth = 1; depth < LIMITS.txnOperations; depth++) body = { success: [{ transaction: body }] };
    expect((await ask(running.apis[0]!, '/v1/transactions', { body })).body['succeeded']).toBe(true);
  });

  it.each([LIMITS.defaultStoreRequestBytes, LIMITS.storeRequestBytes])(
    'accepts binary values up to a limit of %i bytes',
    async (requestBytes) => {
      await running.nodes[0]!.migration.start({ mechanism: 'raft', store: { requestBytes } });
      const valueOf = (bytes: number) => ({ base64: Buffer.alloc(bytes, 0xff).toString('base64') });
      const put = (value: object) => ask(running.apis[0]!, '/v1/values/k', { method: 'PUT', body: { value } });
      const largest = valueOf(requestBytes - 1);
      expect((await put(largest)).status).toBe(200);
      expect((await read('k'))['values']).toEqual([largest]);

      const value = valueOf(requestBytes);
      const body = { success: [{ put: { key: 'k', value } }] };
      const refused = [put(value), propose({ key: 'k', value }), ask(running.apis[0]!, '/v1/transactions', { body })];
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

import { describe, expect, it } from 'vitest';
import { askAt, shareCluster } from './simulated.ts';

let api: string;
const send = (method: string, path: string, headers: Record<string, string> = {}, body?: unknown) =>
  askAt(api, path, { method, headers, body });
const put = (value: string, headers = {}) => send('PUT', '/v1/values/k', headers, { value });
const stored = async () => (await send('GET', '/v1/values/k')).body['values'];

function withCluster(mechanism: string): void {
  shareCluster({ mechanisms: [mechanism], nodes: ['n1'] }, async ({ members: [member] }) => {
    api = member.api;
    await member.node.propose({ key: 'k', value: 'first' });
  });
}

describe('preconditions under total order', () => {
  withCluster('raft');

  /** TAG stands for the key's last ETag. The statuses are those of a read while the key exists, and once it is gone. */
  const CASES: [match: string | null, noneMatch: string | null, present: number, absent: number][] = [
    ['TAG', null, 200, 412],
    ['*', null, 200, 412],
    ['"1", "a,b" ,, TAG', null, 200, 412],
    ['W/TAG', null, 412, 412],
    ['"1", "no such version"', null, 412, 412],
    ['"0"', null, 412, 412],
    [null, '*', 304, 200],
    [null, '"1", W/TAG', 304, 200],
    [null, '"0", "other"', 200, 200],
    ['TAG', 'TAG', 304, 412],
    ['TAG', '"1"', 200, 412],
    ['"1"', '*', 412, 412],
  ];

  it.each(CASES)(
    'every route of one key honors If-Match: %s with If-None-Match: %s',
    async (match, noneMatch, ...statuses) => {
      for (const [i, status] of statuses.entries())
        for (const route of ['GET /k', 'GET ?key=k', 'PUT /k', 'DELETE /k', 'DELETE ?key=k']) {
          const [method, selection] = route.split(' ') as [string, string];
          const tag = (await put('old')).headers.get('etag')!;
          if (i === 1) await send('DELETE', '/v1/values/k');
          const before = await stored();
          const headers = {
            ...(match !== null && { 'if-match': match.replace('TAG', tag) }),
            ...(noneMatch !== null && { 'if-none-match': noneMatch.replace('TAG', tag) }),
          };
          const answer = await send(
            method,
            `/v1/values${selection}`,
            headers,
            method === 'PUT' ? { value: 'new' } : undefined,
          );
          expect(answer.status, route).toBe(status === 304 && method !== 'GET' ? 412 : status);
          if (method === 'GET') expect(answer.headers.get('etag')).toBe(i === 0 && status !== 412 ? tag : null);
          else expect(await stored(), route).toEqual(status !== 200 ? before : method === 'PUT' ? ['new'] : []);
        }
    },
  );

  it('only one of several concurrent writes with the same ETag succeeds', async () => {
    const tag = (await put('old')).headers.get('etag')!;
    const answers = await Promise.all(['0', '1', '2', '3'].map((value) => put(value, { 'if-match': tag })));
    expect(answers.map(({ status }) => status).sort((a, b) => a - b)).toEqual([200, 412, 412, 412]);
    expect(await stored()).toEqual([String(answers.findIndex(({ status }) => status === 200))]);
  });

  it('a retry gets the first result, and its Idempotency-Key is bound to the condition', async () => {
    const headers = { 'if-match': (await put('old')).headers.get('etag')!, 'idempotency-key': 'once' };
    const { body } = await put('new', headers);
    expect(await put('new', headers)).toMatchObject({ status: 200, body });
    expect((await put('new', { ...headers, 'if-match': '"1"' })).body['code']).toBe('HS-2310');
  });

  it('a conditional write keeps its lease and returns the previous entry', async () => {
    await put('old');
    await send('POST', '/v1/leases', {}, { lease: 7, ttlSeconds: 60 });
    const { body } = await send('PUT', '/v1/values/k', { 'if-match': '*' }, { value: 'new', lease: 7, previous: true });
    expect(body).toMatchObject({ previous: { value: 'old' } });
    expect((await send('GET', '/v1/values/k')).body).toMatchObject({ lease: 7, modRevision: body['revision'] });
  });

  it.each(['', ',', '5', '"5', '*, "5"', '"5" "6"', 'w/"5"', '"5",'.repeat(33)])(
    'the header value %j is refused',
    async (text) => {
      await put('old');
      for (const name of ['if-match', 'if-none-match']) expect((await put('new', { [name]: text })).status).toBe(400);
      expect(await stored()).toEqual(['old']);
    },
  );

  it.each<[string, string, Record<string, string>, unknown]>([
    ['DELETE', '/v1/values?prefix=k', { 'if-match': '*' }, undefined],
    ['GET', '/v1/values?prefix=k', { 'if-match': '*' }, undefined],
    ['POST', '/v1/proposals', { 'if-none-match': '*' }, { key: 'k', value: 'new' }],
    ['POST', '/v1/transactions', { 'if-match': '"1"' }, { success: [{ delete: { key: 'k' } }] }],
    ['DELETE', '/v1/leases/7', { 'if-match': '"1"' }, undefined],
    ['DELETE', '/v1/values/k', {}, { expected: 'other' }],
    ['DELETE', '/v1/values/k', {}, { dryRun: true }],
    ['DELETE', '/v1/values/k', { 'if-unmodified-since': 'Tue, 05 Jan 2027 00:00:00 GMT' }, undefined],
    ['DELETE', '/v1/values/k?key=other', {}, undefined],
    ['POST', '/v1/transactions', {}, { success: [{ delete: { prefix: '' } }] }],
    ['POST', '/v1/transactions', {}, { success: [{ transaction: { success: [{ delete: { from: '' } }] } }] }],
    ['DELETE', '/v1/values/k?expected=other', {}, undefined],
    ['POST', '/v1/leases/7/keep-alive', {}, { ttlSeconds: 5 }],
    ['PUT', '/v1/values/k?lease=7', {}, { value: 'new' }],
    ['PUT', '/v1/values/k', {}, { value: 'new', expected: 'other' }],
    ['PUT', '/v1/values/k', {}, { value: 'new', ttlSeconds: 5 }],
    ['POST', '/v1/proposals', {}, { key: 'k', value: 'new', lease: 7 }],
  ])('%s %s refuses what it cannot honor: %j %j', async (method, path, headers, body) => {
    await put('old');
    expect((await send(method, path, headers, body)).body['code']).toBe('HS-2306');
    expect(await stored()).toEqual(['old']);
  });

  it('a transaction deletes every key only if it says so', async () => {
    await put('old');
    const { body } = await send('POST', '/v1/transactions', {}, { success: [{ delete: { all: true } }] });
    expect(body).toMatchObject({ succeeded: true, results: [{ delete: { more: false } }] });
    expect(await stored()).toEqual([]);
  });

  it('an empty object as a body, and the revalidation of another route, are accepted', async () => {
    expect((await send('DELETE', '/v1/values/k', {}, {})).status).toBe(200);
    expect((await send('GET', '/v1/leases', { 'if-none-match': '"1"' })).status).toBe(200);
  });

  it.each([
    ['/health', '/readyz'],
    ['/v1/kv/app/color', '/v1/values/{key}'],
  ])('the 404 for %s points to %s', async (path, route) => {
    expect(await send('GET', path)).toMatchObject({ status: 404, body: { hint: expect.stringContaining(route) } });
  });
});

describe.each(['crdt', 'vector-clock'])('preconditions under %s', (mechanism) => {
  withCluster(mechanism);

  it('a read honors them, and a write is refused', async () => {
    for (const path of ['/v1/values/k', '/v1/values?key=k']) {
      await put('old');
      const tag = (await send('GET', path)).headers.get('etag')!;
      expect((await send('GET', path, { 'if-none-match': tag })).status).toBe(304);
      expect((await put('new', { 'if-match': tag })).body['code']).toBe('HS-2019');
      expect((await send('DELETE', path, { 'if-match': tag })).body['code']).toBe('HS-2019');
      expect(await stored()).toEqual(['old']);
      await put('new');
      expect((await send('GET', path, { 'if-match': tag })).status).toBe(412);
    }
  });
});

import { LIMITS } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { type ServedCluster } from '../../../../test/world/served-cluster.ts';
import { openApi, type Api } from '../src/index.ts';
import { complaints } from './contract.ts';
import { catalog, tokenFor, type Asking } from './running.ts';
import { askAt, open, shareCluster } from './simulated.ts';

const RAFT = { mechanisms: ['raft'] };
let cluster: ServedCluster;

const send = async (method: string, path: string, more: Asking = {}, node = 0) =>
  (await askAt(cluster.members[node]!.api, path, { method, ...more })).body;
const get = (path: string) => send('GET', path);
const put = (key: string, body: object) => send('PUT', `/v1/values/${key}`, { body });
const transact = (body: object) => send('POST', '/v1/transactions', { body });
const keysOf = (page: Record<string, unknown>) => (page['entries'] as { key: unknown }[]).map(({ key }) => key);
const putAll = (...keys: string[]) => transact({ success: keys.map((key) => ({ put: { key, value: 'v' } })) });

function openGuarded(role: 'read' | 'write'): Promise<Api> {
  const { host } = cluster.world.installed;
  return openApi({ host, catalog, node: cluster.members[0].node, listen: '127.0.0.1:0', tokens: [tokenFor(role)] });
}

describe('keys over REST', () => {
  shareCluster(RAFT, (started) => (cluster = started));

  it('reports revisions, and reads at an earlier one', async () => {
    const { revision } = (await put('a/b', { value: 'old' })) as { revision: number };
    expect(await put('a/b', { value: 'new', previous: true })).toMatchObject({
      revision: revision + 1,
      previous: { value: 'old', version: 1 },
    });
    const current = { values: ['new'], createRevision: revision, modRevision: revision + 1, version: 2, lease: 0 };
    expect(await get('/v1/values/a/b')).toMatchObject(current);
    expect(await get(`/v1/values/a/b?revision=${revision}`)).toMatchObject({ values: ['old'], revision });
    expect(await get(`/v1/values/a/b?revision=${revision + 9}`)).toMatchObject({ code: 'HS-2402' });
    await send('POST', '/v1/compaction', { body: { revision: revision + 1 } });
    expect(await get(`/v1/values/a/b?revision=${revision}`)).toMatchObject({ status: 410, code: 'HS-2401' });
  });

  it('reads all pages of a range at the revision of the first', async () => {
    await putAll('p', 'p/1', 'p/2', 'p/3', 'p0');
    const first = await get('/v1/values?prefix=p/&limit=2&count=true');
    expect([keysOf(first), first['count']]).toEqual([['p/1', 'p/2'], 3]);
    await putAll('p/4');
    const second = await send('GET', `/v1/values?prefix=p/&limit=2&cursor=${String(first['next'])}`, {}, 1);
    expect([keysOf(second), second['next'], second['revision']]).toEqual([['p/3'], null, first['revision']]);
    expect(keysOf(await get('/v1/values?from=p/3&to=p0'))).toEqual(['p/3', 'p/4']);
    expect((await get('/v1/values?key=p&keysOnly=true'))['entries']).toEqual([
      expect.not.objectContaining({ value: expect.anything() }),
    ]);
  });

  it('takes keys that are long or not UTF-8', async () => {
    const long = encodeURIComponent('é'.repeat(LIMITS.storeKeyBytes / 2));
    await put(long, { value: 'long' });
    expect(await get(`/v1/values/${long}`)).toMatchObject({ values: ['long'] });
    expect(await get(`/v1/values?from=${long}&to=${long}`)).toMatchObject({ entries: [] });
    expect(await put(`${long}x`, { value: '' })).toMatchObject({ code: 'HS-1008' });
    await put('_wA?keyEncoding=base64url', { value: 'binary' });
    expect(keysOf(await get('/v1/values?prefix=_w&keyEncoding=base64url'))).toEqual([{ base64: '/wA=' }]);
  });

  it('deletes a key, or a prefix up to a limit', async () => {
    await putAll('d', 'd/1', 'd/2', 'd/3');
    expect(await send('DELETE', '/v1/values/d?previous=true')).toMatchObject({ deleted: 1, previous: [{ key: 'd' }] });
    expect(await send('DELETE', '/v1/values?prefix=d/&limit=2')).toMatchObject({ deleted: 2, more: true });
    expect(keysOf(await get('/v1/values?prefix=d'))).toEqual(['d/3']);
  });

  it('executes the branch of a transaction that its comparisons select', async () => {
    const claim = (value: string) =>
      transact({
        compare: [{ key: 'owner', target: 'version', operator: '=', operand: 0 }],
        success: [{ put: { key: 'owner', value } }],
        failure: [{ transaction: { success: [{ get: { key: 'owner' } }] } }],
      });
    expect(await claim('one')).toMatchObject({ succeeded: true, results: [{ put: {} }] });
    const results = [{ transaction: { results: [{ get: { entries: [{ value: 'one' }] } }] } }];
    expect(await claim('two')).toMatchObject({ succeeded: false, results });
  });

  it('deletes the keys of a revoked lease', async () => {
    const { lease } = await send('POST', '/v1/leases', { body: { ttlSeconds: 60 } });
    const path = `/v1/leases/${String(lease)}`;
    await put('leased', { value: '1', lease });
    await put('leased', { value: '2', keepLease: true });
    expect(await send('POST', `${path}/keep-alive`)).toMatchObject({ lease, ttlSeconds: 60 });
    expect(await get(`${path}?keys=true`)).toMatchObject({ keys: ['leased'] });
    expect(await send('DELETE', path, { headers: { 'content-type': 'application/json' } })).toMatchObject({
      deleted: 1,
    });
    expect(await get('/v1/values/leased')).toMatchObject({ values: [] });
    expect(await put('leased', { value: '3', lease })).toMatchObject({ status: 404, code: 'HS-2403' });
  });

  it('applies a request with an Idempotency-Key once on any node, and distinguishes URLs', async () => {
    const once = (key: string, body: object) => ({ body, headers: { 'idempotency-key': key } });
    const write = once('write', { value: 'x' });
    expect(await send('PUT', '/v1/values/once', write)).toEqual(
      await send('PUT', '/v1/values/once?timeoutMs=9000', write, 1),
    );
    expect(await get('/v1/values/once')).toMatchObject({ version: 1 });
    expect(await send('PUT', '/v1/values/other', write)).toMatchObject({ code: 'HS-2310' });
    await send('PUT', '/v1/values/other', write, 2);
    expect(await get('/v1/values/other')).toMatchObject({ values: ['x'] });
    const grant = once('grant', { ttlSeconds: 60 });
    expect(await send('POST', '/v1/leases', grant)).toEqual(await send('POST', '/v1/leases', grant, 1));
  });

  it.each([
    ['DELETE', '/v1/values', undefined, 'all=true'],
    ['DELETE', '/v1/values?prefix=', undefined, 'all=true'],
    ['DELETE', '/v1/values?from=a&to=', undefined, 'empty to'],
    ['GET', '/v1/values?prefix=a&from=b', undefined, 'only one of'],
    ['GET', '/v1/values?prefix=b&cursor=2.YQ', undefined, 'another selection'],
    ['GET', '/v1/values?prefix=*&keyEncoding=base64url', undefined, 'base64url'],
    ['DELETE', '/v1/values?from=z&to=a', undefined, 'ends before'],
    ['PUT', '/v1/values/a', {}, 'neither a value nor a lease'],
    ['POST', '/v1/transactions', { success: [{ put: { key: 'a' } }] }, 'neither a value nor a lease'],
    ['POST', '/v1/transactions', { compare: [{ key: 'a', target: 'value', operator: '>', operand: 5 }] }, 'as bytes'],
    ['PUT', '/v1/values/a', { value: null }, 'cannot be null'],
    ['PUT', '/v1/values/a', { lease: 1, keepLease: true }, 'cannot be combined'],
    ['POST', '/v1/transactions', { success: [{ delete: {} }] }, '$.success[0].delete must have'],
    ['POST', '/v1/transactions', { success: [{}] }, '$.success[0]'],
    ['POST', '/v1/transactions', { compare: [{ key: 'a', target: 'lease', operator: '=', operand: '1' }] }, 'integer'],
  ])('refuses %s %s %j', async (method, path, body, detail) => {
    expect(await send(method, path, { body })).toMatchObject({ status: 400, detail: expect.stringContaining(detail) });
  });

  it.each([
    ['read', 'DELETE', '/v1/values/a'],
    ['read', 'DELETE', '/v1/values?prefix=a'],
    ['read', 'POST', '/v1/leases/1/keep-alive'],
    ['write', 'POST', '/v1/compaction'],
  ] as const)('does not let the %s role %s %s', async (role, method, path) => {
    const api = await openGuarded(role);
    expect((await askAt(api.address, path, { method, token: `secret-${role}` })).status).toBe(403);
    await api.close();
  });

  it.each([
    [200, { compare: [{ key: 'a', target: 'version', operator: '=', operand: 0 }], success: [{ get: { key: 'a' } }] }],
    [403, { success: [{ get: { key: 'a' } }], failure: [{ put: { key: 'a', value: '1' } }] }],
    [403, { success: [{ transaction: { success: [{ delete: { key: 'a' } }] } }] }],
  ])('answers the read role with %i for the transaction %j', async (status, body) => {
    const api = await openGuarded('read');
    expect((await askAt(api.address, '/v1/transactions', { body, token: 'secret-read' })).status).toBe(status);
    await api.close();
  });
});

describe('key watches over REST', () => {
  shareCluster(RAFT, (started) => (cluster = started));

  interface Event {
    readonly id: string | undefined;
    readonly event: string;
    readonly data: { readonly key?: string; readonly code?: string };
  }

  async function* watch(query: string, lastEventId = '', node = 0): AsyncGenerator<Event, void> {
    const headers = { accept: 'text/event-stream', ...(lastEventId && { 'last-event-id': lastEventId }) };
    const response = await open(`${cluster.members[node]!.api}/v1/watch?${query}`, { method: 'GET', headers });
    let text = '';
    for await (const part of response.setEncoding('utf8') as AsyncIterable<string>) {
      const blocks = (text + part).split('\n\n');
      text = blocks.pop()!;
      for (const block of blocks) {
        const [, id, event, data] = /^(?:id: (.*)\n)?event: (.*)\ndata: (.*)$/.exec(block) ?? [];
        if (event === undefined) continue;
        const answer = { status: 200, type: 'text/event-stream', body: JSON.parse(data!) as unknown };
        expect(complaints({ method: 'GET', path: '/v1/watch' }, answer)).toEqual([]);
        yield { id, event, data: JSON.parse(data!) as Event['data'] };
      }
    }
  }

  async function take(events: AsyncGenerator<Event, void>, count: number): Promise<Event[]> {
    const taken: Event[] = [];
    for await (const event of events) if (taken.push(event) === count) break;
    return taken;
  }

  it('resumes after any event on any node, also within a transaction', async () => {
    const { revision } = await putAll('w/1', 'w/2', 'w/3');
    await putAll('unrelated');
    await send('DELETE', '/v1/values?prefix=w/');
    const query = `prefix=w/&previous=true&revision=${String(revision)}`;
    const all = await take(watch(query), 7);
    expect(all.map(({ event, data }) => `${event} ${data.key ?? ''}`).join()).toBe(
      'progress ,put w/1,put w/2,put w/3,delete w/1,delete w/2,delete w/3',
    );
    expect(all[4]!.data).toMatchObject({ previous: { value: 'v' } });
    for (const [i, { id }] of all.entries()) {
      const [progress, ...rest] = await take(watch(query, id, i % 3), all.length - i);
      expect([progress!.id, rest]).toEqual([id, all.slice(i + 1)]);
    }
    await eventually(() => expect(cluster.members.map(({ node }) => node.store.status!.watches)).toEqual([0, 0, 0]));
  });

  it('ends with an error when its history is compacted, and refuses to resume', async () => {
    const events = watch('prefix=w/');
    const { id } = (await events.next()).value!;
    const { store } = cluster.members[0].node;
    await store.execute({ type: 'restore-begin', id: 5, exact: true, revision: 0 });
    await store.execute({ type: 'restore-commit', id: 5, length: 0 });
    expect(await take(events, 9)).toMatchObject([{ event: 'problem', data: { code: 'HS-2401' } }]);
    const resume = (lastId: string) => send('GET', '/v1/watch', { headers: { 'last-event-id': lastId } });
    expect(await resume(id!)).toMatchObject({ status: 410 });
    expect(await resume('1-2-3')).toMatchObject({ status: 400 });
  });
});

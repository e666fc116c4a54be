import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, ERRORS, LIMITS, toUtf8 } from '@hypersync/base';
import type { Changes, Client, Listing } from '@hypersync/client';
import { clientHandler, snapshotLines } from '@hypersync/host';
import { RESERVED_PREFIX } from '@hypersync/kv-model';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { openClientService } from '@hypersync/network';
import { parseOperationInput } from '@hypersync/kv-model';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { encodeMutation } from '../../../mechanisms/crdt/src/mutation.ts';
import { open } from '../../../runtime/api/test/simulated.ts';
import { clientOf } from '../../../runtime/client/test/served-cluster.ts';
import { inKeyed, shareKeyed, type KeyedCluster, type SimulatedKeyed } from './keyed-cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync-keyed-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function startWatch(client: Client, prefix: string): Promise<AsyncIterableIterator<Changes>> {
  const watch = client.kv.watch({ prefix });
  await watch.next();
  return watch;
}

async function nextChanges(watch: AsyncIterableIterator<Changes>): Promise<string[]> {
  const { changes } = (await watch.next()).value as Changes;
  return changes.map(({ type, entry }) => `${type} ${entry.key.text()}=${entry.value.text()}`);
}

describe.each(['crdt', 'vector-clock', 'merkle-tree', 'quorum'])('under %s', (mechanism) => {
  let cluster: SimulatedKeyed;
  shareKeyed({ mechanisms: [mechanism] }, (started) => (cluster = started));

  it('pages, counts and deletes of a prefix skip the reserved keys', async () => {
    const { kv } = cluster.client();
    for (const key of ['ha', 'hb', 'hz', 'i']) await kv.put(key, key);
    await cluster.node.propose({ key: `${RESERVED_PREFIX}x`, value: 'secret' });
    const pages: Listing[] = [];
    for await (const page of kv.pages({ prefix: 'h' }, { pageSize: 2 })) pages.push(page);
    expect(pages.map(({ entries }) => entries.map(({ value }) => value.text()))).toEqual([['ha', 'hb'], ['hz']]);
    expect(await cluster.json('read h --prefix --count')).toMatchObject({ count: 3 });
    const limited = await cluster.rest('/v1/values?prefix=h&limit=2', { method: 'DELETE' });
    expect(limited.body).toMatchObject({ deleted: 2, more: true });
    expect(await cluster.json('delete h --prefix')).toMatchObject({ deleted: 1 });
    expect((await cluster.rest('/v1/values/i', { method: 'DELETE' })).body).toMatchObject({ deleted: 1 });
    expect(await kv.get('i')).toBeUndefined();
    expect(await kv.delete('i')).toMatchObject({ deleted: 0 });
    expect((await cluster.node.read(`${RESERVED_PREFIX}x`)).values).toHaveLength(1);
  });

  if (mechanism === 'quorum')
    it('a watch is refused with the reason', async () => {
      expect((await cluster.run('watch k')).err).toMatch(/HS-2019.*cannot watch keys/s);
    });
  else
    it('every kind of watch tells a delete from an empty value', async () => {
      const client = cluster.client();
      const decisions = client.watch();
      const watch = await startWatch(client, 'w/');
      const stream = await open(`${cluster.apiUrl}/v1/watch?prefix=w/`, { method: 'GET', headers: {} });
      await client.kv.put('w/door', '');
      expect(await nextChanges(watch)).toEqual(['put w/door=']);
      await client.delete('w/door');
      expect(await nextChanges(watch)).toEqual(['delete w/door=']);

      const lengths: (number | null)[] = [];
      for await (const event of decisions) {
        if (event.type === 'decision') lengths.push(event.value && event.value.length);
        if (lengths.length === 2) break;
      }
      expect(lengths).toEqual([0, null]);
      let text = '';
      for await (const chunk of stream.setEncoding('utf8') as AsyncIterable<string>) {
        text += chunk;
        if (text.includes('event: delete')) break;
      }
      expect(text).toMatch(/id: 0\nevent: put.*id: 0\nevent: delete/s);
    });

  it('an exact restore gives back a file of several parts, and deletes the other keys', async () => {
    const { kv } = cluster.client();
    const file = join(folder, mechanism);
    const large = 'x'.repeat(900_000);
    await kv.put('b/large', large);
    await Promise.all(Array.from({ length: 300 }, (_, i) => kv.put(`b/${i}`, 'saved')));
    await cluster.json(`snapshot save ${file}`);
    await kv.delete({ prefix: 'b/' });
    await kv.put('b/later', 'new');
    // An earlier test has left a reserved key, which a restore cannot bring back.
    await cluster.json(`snapshot restore ${file} --allow-weaker`);
    expect(await kv.count({ prefix: 'b/' })).toMatchObject({ count: 302 });
    await cluster.json(`snapshot restore ${file} --exact --allow-weaker`);
    expect(await kv.count({ prefix: 'b/' })).toMatchObject({ count: 301 });
    expect((await kv.get('b/large'))?.value.text()).toBe(large);
  });
});

const CART = { entries: [{ value: 'eggs', siblings: [{ value: 'milk' }] }] };

async function fillCart(cluster: KeyedCluster): Promise<void> {
  for (const value of ['milk', 'eggs']) await cluster.json(`call siblings.put key=cart value=${value}`);
}

describe('a mechanism with siblings', () => {
  let cluster: SimulatedKeyed;
  shareKeyed({ mechanisms: ['vector-clock', 'raft'] }, (started) => fillCart((cluster = started)));

  it('shows them in lists', async () => {
    expect((await cluster.rest('/v1/values?key=cart')).body).toMatchObject(CART);
    expect(await cluster.json('read cart --prefix')).toMatchObject(CART);
    expect(await cluster.run('get cart')).toMatchObject({ out: '', err: expect.stringContaining('left 2 values') });
    expect((await cluster.run('read cart --prefix')).out).toContain('cart = "milk" (sibling 1 of 2)');
  });

  it('lists its operations, and checks the name and input of a call', async () => {
    expect(await cluster.json('operations siblings.put')).toMatchObject({ operations: [{ access: 'write' }] });
    expect((await cluster.run('operations siblings.put')).out).toMatch(/context +string +optional/);
    expect((await cluster.rest('/v1/operations/constructor', { body: {} })).body['hint']).toContain('siblings.get');
    expect((await cluster.run('call siblings.get key:=5')).err).toMatch(/HS-2306.*\$\.key/s);
    expect((await cluster.run('call siblings.get key:=9007199254740993')).err).toContain('would be rounded');
    expect(() => parseOperationInput('{"by":9007199254740993}')).toThrow('would be rounded');
    const large = { key: 'k', value: 'x'.repeat(LIMITS.operationInputBytes) };
    expect((await cluster.rest('/v1/operations/siblings.put', { body: large })).status).toBe(413);
    const rejected = await cluster.rest('/v1/operations/siblings.put', { body: { key: 'k', value: '', context: '!' } });
    expect(rejected.body).toMatchObject({ status: 409, detail: expect.stringContaining('context') });
    const stdin = async function* () {
      yield toUtf8('{"key":"cart"}');
    };
    expect((await cluster.run('call siblings.get --input -', { stdin })).out).toContain('"milk"');
  });

  it('refuses an idempotency key, which another member would not recognize', async () => {
    const request = { body: { key: 'once', value: 'v' }, headers: { 'idempotency-key': 'a' } };
    expect((await cluster.rest('/v1/operations/siblings.put', request)).status).toBe(400);
    expect((await cluster.node.call('siblings.get', { key: 'once' })).output['values']).toEqual([]);
  });

  it('asks only for the right that an operation declares, on its key', async () => {
    cluster.deny(({ action, keys }) => action !== 'keys:write' || keys === 'theirs');
    const statusOf = async (name: string, body: object): Promise<number> =>
      (await cluster.rest(`/v1/operations/siblings.${name}`, { body })).status;
    expect(await statusOf('put', { key: 'mine', value: 'v' })).toBe(200);
    expect(await statusOf('put', { key: 'theirs', value: 'v' })).toBe(403);
    expect(await statusOf('put', { key: `${RESERVED_PREFIX}x`, value: 'v' })).toBe(403);
    expect(await statusOf('get', { key: 'mine' })).toBe(403);
    await cluster.json('call siblings.put key=mine value=w');
    for (const line of ['call siblings.delete key=mine context=x', 'delete mine'])
      expect((await cluster.run(line)).err).toContain('HS-2211');
    const part = { id: '', offset: 0, data: new Uint8Array(), more: true, exact: false };
    await expect(cluster.client().restore(part)).rejects.toMatchObject({ code: 'HS-2211' });
  });

  it('keeps watches and sessions across a new epoch', async () => {
    const client = cluster.client();
    const watch = await startWatch(client, 'e/');
    await client.kv.put('other', 'v');
    expect(client.session.seen['n1']).toBeGreaterThan(0);
    const session = String((await cluster.rest('/v1/values/other')).body['session']);
    await client.migrate({ mechanism: 'vector-clock', config: { maxSiblings: 9 } });
    expect(cluster.node.epoch.number).toBe(2);
    await client.kv.put('e/k', 'v');
    expect(await nextChanges(watch)).toEqual(['put e/k=v']);
    expect((await cluster.rest(`/v1/values/other?session=${session}`)).status).toBe(200);
    // The digits raise the counter to a write that the node does not have.
    expect((await cluster.rest(`/v1/values/other?session=${session}000&timeoutMs=100`)).status).not.toBe(200);
  });

  it('ends the watch of a slow consumer', async () => {
    const watch = cluster.node.store.watchKeys({ key: toUtf8('slow') });
    const value = new Uint8Array(LIMITS.keyWatchBytes / 16);
    for (let i = 0; i < 18; i++) await cluster.node.propose({ key: 'slow', value });
    await expect(watch.next()).rejects.toMatchObject({ code: 'HS-2061' });
  });

  it('does not resume a watch that has lost its connection', async () => {
    const handler = clientHandler(cluster.node);
    const service = await openClientService({ listen: '127.0.0.1:0', insecure: true, tokens: null, handler });
    const watch = await startWatch(clientOf([service.address]), '');
    await service.close({ drainMs: 0 });
    await expect(watch.next()).rejects.toMatchObject({ code: 'HS-2061' });
    expect((await cluster.rest('/v1/watch', { headers: { 'last-event-id': '0' } })).status).toBe(410);
  });

  it('prints a gap after a restart, and goes on watching', async () => {
    const opened = vi.spyOn(cluster.node.store, 'watchKeys');
    const stop = new AbortController();
    const lines: string[] = [];
    const stdout = { write: (line: string) => void lines.push(line) };
    const running = cluster.run('watch g --output json', { stdout, interrupted: stop.signal });
    await eventually(() => expect(opened).toHaveBeenCalled());
    await cluster.node.restart();
    opened.mockClear();
    await eventually(() => expect(opened).toHaveBeenCalled());
    await cluster.node.call('siblings.put', { key: 'g', value: 'v' });
    await eventually(() => expect(lines.at(-1)).toContain('key-change'));
    // A slow restart interrupts the watch more than once, because the node is not ready meanwhile.
    expect(lines.join('')).toMatch(/^(.*watch\.gap.*\n)+.*key-change.*\n$/);
    stop.abort();
    expect((await running).code).toBe(0);
    for (const line of lines) checkOutput(JSON.parse(line));
  });

  it('ends its watches when the cluster migrates', async () => {
    const client = cluster.client();
    await client.kv.delete({ all: true });
    const watch = await startWatch(client, '');
    await client.migrate({ mechanism: 'raft', allowWeaker: true });
    await expect(watch.next()).rejects.toMatchObject({ code: 'HS-2061' });
  });
});

it('a backup keeps siblings, and a restore that drops them needs consent', async () => {
  const file = join(folder, 'siblings');
  await inKeyed({ mechanisms: ['vector-clock'] }, async (cluster) => {
    await fillCart(cluster);
    await cluster.json(`snapshot save ${file}`);
  });
  await inKeyed({ mechanisms: ['vector-clock'] }, async (same) => {
    for (let i = 0; i < 2; i++) await same.json(`snapshot restore ${file}`);
    expect(await same.json('read cart --prefix')).toMatchObject(CART);
  });
  await inKeyed({ mechanisms: ['merkle-tree'] }, async (other) => {
    expect((await other.run(`snapshot restore ${file}`)).err).toMatch(/HS-2947.*1 key with siblings.*--allow-weaker/s);
    const body = { data: readFileSync(file, 'utf8') };
    expect((await other.rest('/v1/snapshot/restore', { body })).body).toMatchObject({ code: 'HS-2947' });
    expect(await other.client().kv.get('cart')).toBeUndefined();
    expect(await other.json(`snapshot restore ${file} --allow-weaker`)).toMatchObject({ flattened: 1 });
  });
});

const addVisits = (cluster: KeyedCluster) => cluster.json('call counter.add key=visits amount=5');

describe('a mechanism with data types', () => {
  let cluster: SimulatedKeyed;
  shareKeyed({ mechanisms: ['crdt'] }, (started) => addVisits((cluster = started)));
  const FIVE = { type: 'pn-counter', value: '5' };

  it('shows a typed value as text, beside the binary encoding of a read', async () => {
    const reading = { values: ['\x01\x00\x05'], typed: [FIVE] };
    expect(await cluster.json('read visits')).toMatchObject(reading);
    expect((await cluster.rest('/v1/values/visits')).body).toMatchObject(reading);
    expect(await cluster.json('read visits --prefix')).toMatchObject({ entries: [FIVE] });
    const client = cluster.client();
    const watch = await startWatch(client, 'tags');
    await client.crdt.addToSet('tags', 'a');
    expect(await nextChanges(watch)).toEqual(['put tags=["a"]']);
    await client.crdt.removeFromSet('tags', 'a');
    expect(await nextChanges(watch)).toEqual(['delete tags=']);
  });

  it('does not let a backup without types overwrite a typed value', async () => {
    const file = join(folder, 'untyped');
    const { values, position } = await cluster.node.read('visits');
    const entries = [
      { key: 'plain', values: [toUtf8('v')] },
      { key: 'visits', values },
    ];
    writeFileSync(file, [...snapshotLines({ mechanism: 'crdt', position, entries }, '2030-01-01T00:00:00Z')].join(''));
    expect((await cluster.run(`snapshot restore ${file}`)).err).toMatch(/HS-2947.*does not record/s);
    expect((await cluster.run(`snapshot restore ${file} --allow-weaker`)).err).toContain('as they are: 1');
    const asText = { mechanism: 'crdt', position, entries: [{ key: 'visits', values: [toUtf8('7')] }] };
    writeFileSync(file, [...snapshotLines(asText, '2030-01-01T00:00:00Z')].join(''));
    expect(await cluster.run(`snapshot restore ${file}`)).toMatchObject({
      code: ERRORS[codes.operationRejected].exit,
      out: expect.stringContaining('was restored in part'),
    });
    expect((await cluster.rest('/v1/values')).body).toMatchObject({ entries: [{ value: 'v' }, FIVE] });
  });

  it('asks for the right to delete for an encoded mutation that removes something', async () => {
    cluster.deny(({ action }) => action === 'keys:delete');
    const client = cluster.client();
    const nested = (action: 'add' | 'remove'): Uint8Array =>
      encodeMutation({
        type: 'or-map',
        action: 'update',
        field: 'f',
        mutation: { type: 'or-set', action, element: 'e' },
      });
    await client.mutate('map', nested('add'));
    for (const mutation of [nested('remove'), encodeMutation({ type: 'or-map', action: 'clear' })]) {
      await expect(client.mutate('map', mutation)).rejects.toMatchObject({ code: 'HS-2211' });
      const body = { key: 'map', value: { base64: Buffer.from(mutation).toString('base64') }, mutates: true };
      expect((await cluster.rest('/v1/proposals', { body })).status).toBe(403);
    }
  });
});

it('a counter is restored as a counter, and under another mechanism as text', async () => {
  const file = join(folder, 'types');
  await inKeyed({ mechanisms: ['crdt'] }, async (cluster) => {
    await addVisits(cluster);
    // The backup also holds a set that has become empty.
    const { crdt } = cluster.client();
    await crdt.addToSet('tags', 'a');
    await crdt.removeFromSet('tags', 'a');
    await cluster.json(`snapshot save ${file}`);
  });
  await inKeyed({ mechanisms: ['crdt'] }, async (same) => {
    for (let i = 0; i < 2; i++) await same.json(`snapshot restore ${file}`);
    expect(await addVisits(same)).toMatchObject({ output: { value: 10 } });
  });
  await inKeyed({ mechanisms: ['raft'] }, async (other) => {
    expect((await other.run(`snapshot restore ${file}`)).err).toMatch(/HS-2947.*data types of 1 key/s);
    expect(await other.json(`snapshot restore ${file} --allow-weaker`)).toMatchObject({ untyped: 1 });
    expect((await other.run('read visits')).out).toBe('5');
  });
});

it('a backup that does not fit is refused before its security settings are touched, and a check restores nothing', () =>
  inKeyed({ mechanisms: ['crdt'], config: { maxStateBytes: 2 ** 20 } }, async (cluster) => {
    const file = join(folder, 'unfit');
    const { position } = await cluster.node.read('k0');
    const restore = async (count: number): Promise<string> => {
      const entries = Array.from({ length: count }, (_, i) => ({
        key: `k${i}`,
        values: [toUtf8('x'.repeat(100_000))],
      }));
      // These settings are refused as soon as the command turns to them.
      const state = { mechanism: 'crdt', position, typed: true, entries } as const;
      writeFileSync(file, [...snapshotLines(state, '2030-01-01T00:00:00Z', {})].join(''));
      return (await cluster.run(`snapshot restore ${file}`)).err;
    };
    expect(await restore(12)).toMatch(/HS-2060.*Nothing was restored/s);
    expect(await restore(1)).toContain('The security settings of the backup');
    expect((await cluster.node.read('k0')).values).toEqual([]);
  }));

it('a migration plan counts all siblings, and shows only those that its caller may read', () =>
  inKeyed({ mechanisms: ['vector-clock', 'raft'] }, async (cluster) => {
    const { siblings } = cluster.client();
    for (const key of ['cart', 'secret']) for (const value of ['milk', 'eggs']) await siblings.put(key, value);
    cluster.deny((permission) => permission.action === 'keys:read' && permission.keys === 'secret');
    const { body, text } = await cluster.rest('/v1/cluster/migration/plan', { body: { mechanism: 'raft' } });
    expect(body['data']).toMatchObject([{ kind: 'siblings', count: 2, examples: [{ key: 'cart' }] }]);
    expect(text).not.toContain('secret');
  }));

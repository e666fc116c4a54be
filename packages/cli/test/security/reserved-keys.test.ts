import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { prefixRange, RESERVED_KEYS, RESERVED_PREFIX, type KeyRequest } from '@hypersync/kv-model';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { encodeWrite } from '@hypersync/network';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { startRunning, type Running } from '../../../runtime/api/test/running.ts';
import { STORE_PREFIX } from '../../../runtime/compliance/src/personal-data/envelope.ts';
import { GRPC_STATUS, openListeners, outcome, type Listeners } from './listeners.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync reserved '));
afterAll(() => rmSync(folder, { recursive: true }));

const KEY = `${RESERVED_PREFIX}k/1`;
const key = toUtf8(KEY);
const value = toUtf8('ciphertext');
const put = { type: 'put', key, value } as const;
const txn = (parts: object): KeyRequest => ({ type: 'txn', compare: [], success: [], failure: [], ...parts });

it('reserves the prefix of personal data', () => expect(STORE_PREFIX).toBe(RESERVED_PREFIX));

describe('the reserved keys', () => {
  let running: Running;
  let served: Listeners;
  const stored = async () => (await served.node.store.execute({ type: 'range', ...RESERVED_KEYS })).entries;
  beforeAll(async () => {
    running = await startRunning({ nodes: 1 });
    served = await openListeners(running, { root: 'admin', app: 'write' });
    await served.node.store.execute(put);
    await served.node.store.execute({ type: 'grant', lease: 1, ttlSeconds: 600 });
  });
  afterEach(async () => expect(await stored()).toMatchObject([{ value, lease: 0 }]));
  afterAll(async () => {
    await served.close();
    await running[Symbol.asyncDispose]();
  });

  it('cannot be changed over any protocol, even by an admin', async () => {
    const { grpc, rest, etcd } = served.as('root');
    const encoded = encodeWrite({ key: KEY, value: null });
    const overGrpc = [
      grpc.execute(put, {}),
      grpc.execute({ type: 'put', key, lease: 1 }, {}),
      grpc.execute({ type: 'delete', ...RESERVED_KEYS }, {}),
      grpc.execute(txn({ failure: [txn({ failure: [{ type: 'delete', key }] })] }), {}),
      grpc.propose({ key: KEY, value }),
      grpc.propose({ key: KEY, value, kind: 'compare-delete', expected: value }),
      grpc.propose({ value: encoded }),
    ];
    expect(await Promise.all(overGrpc.map(outcome))).toEqual(overGrpc.map(() => 'HS-2211'));
    const overRest = await Promise.all([
      rest(`PUT /v1/values/${KEY}`, { value: 'v' }),
      rest(`DELETE /v1/values/${KEY}`),
      rest(`DELETE /v1/values?prefix=${RESERVED_PREFIX}`),
      rest('POST /v1/transactions', { success: [{ put: { key: KEY, lease: 1 } }] }),
      rest('POST /v1/proposals', { key: KEY, value: null }),
      rest('POST /v1/proposals', { value: { base64: Buffer.from(encoded).toString('base64') } }),
    ]);
    for (const { body } of overRest)
      expect(body).toMatchObject({ code: 'HS-2302', detail: expect.stringContaining('are reserved') });
    const overEtcd = [
      etcd.put({ key, ignoreValue: true, lease: 1n }),
      etcd.unlock({ key }),
      etcd.lock({ name: toUtf8(`${RESERVED_PREFIX}k`), lease: 1n }),
    ];
    expect(await Promise.all(overEtcd.map(outcome))).toEqual(overEtcd.map(() => GRPC_STATUS.permissionDenied));
  });

  it('can be read only by a client that may back up', async () => {
    const reads = (name: string) => {
      const { grpc, rest, etcd } = served.as(name);
      const compare = [{ key, target: 'version', operator: '>', operand: 0 }];
      const watch = grpc.watchKeys(RESERVED_KEYS)[Symbol.asyncIterator]();
      const calls = [grpc.read({ key: KEY }), grpc.execute(txn({ compare }), {}), watch.next(), etcd.range({ key })];
      return Promise.all([...calls.map(outcome), rest(`GET /v1/values/${KEY}`).then((answer) => answer.status)]);
    };
    expect(await reads('app')).toEqual(['HS-2211', 'HS-2211', 'HS-2211', GRPC_STATUS.permissionDenied, 403]);
    expect(await reads('root')).toEqual(['ok', 'ok', 'ok', 'ok', 200]);
  });

  it('are left out of wider ranges, whose other keys stay usable', async () => {
    const { rest, etcd } = served.as('app');
    const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
    for (const own of ['hypersync/own', 'hypersync/zone', 'z']) await etcd.put({ key: toUtf8(own) });
    const { count, more, kvs, header } = await etcd.range({ ...all, limit: 2n });
    expect([count, more, Buffer.from(kvs[1]!.key).toString()]).toEqual([3n, true, 'hypersync/zone']);
    const revision = Number(header!.revision) + 1;
    expect((await rest('DELETE /v1/values?prefix=h')).body).toMatchObject({ deleted: 2, revision });
    const { responses } = await etcd.txn({
      success: [
        { request: { case: 'requestRange', value: all } },
        { request: { case: 'requestDeleteRange', value: { ...all, prevKv: true } } },
      ],
    });
    expect(responses.map(({ response }) => response.value)).toMatchObject([{ count: 1n }, { deleted: 1n }]);
  });

  it('are blank in the decision stream of a client that may not back up', async () => {
    const { index } = (await served.node.propose({ key: 'first', value: '' })).position as { index: number };
    await served.node.store.execute(txn({ success: [put] }));
    await served.node.propose({ key: 'last', value: `mentions ${KEY}` });
    const overGrpc = async (name: string): Promise<string[]> => {
      const decisions: string[] = [];
      for await (const event of served.as(name).grpc.watch({ epoch: 1, index })) {
        if (event.type !== 'decision') continue;
        decisions.push(`${event.key}=${Buffer.from(event.value ?? []).toString()}`);
        if (event.key === 'last') break;
      }
      return decisions;
    };
    // The store's housekeeping may add decisions of its own, so the write is found by its place in the stream.
    const [ofRoot, ofApp] = [await overGrpc('root'), await overGrpc('app')];
    const place = ofRoot.findIndex((decision) => decision.includes('ciphertext'));
    expect([ofApp[0], ofApp[place], ofApp.at(-1)]).toEqual(['first=', '=', `last=mentions ${KEY}`]);
    expect(ofApp.join()).not.toContain('ciphertext');
    const headers = { authorization: 'Bearer app', accept: 'text/event-stream' };
    const { body } = await fetch(`${served.api.address}/v1/decisions?after=1-${index}`, { headers });
    let events = '';
    for await (const text of body!.pipeThrough(new TextDecoderStream())) if ((events += text).includes('"last"')) break;
    expect(events).toContain('{"key":null,"value":"",');
  });

  it('are carried by a backup and an atomic restore, and left out of the restore of a writer', async () => {
    const [root, app] = [served.as('root'), served.as('app')];
    const file = join(folder, 'backup');
    await app.rest('PUT /v1/values/own', { value: 'v' });
    expect(await root.command(folder, 'snapshot', 'save', file)).toMatchObject({ code: 0 });
    expect(readFileSync(file, 'utf8')).toContain(KEY);
    await served.node.store.execute({ type: 'delete', ...RESERVED_KEYS });
    await app.grpc.execute({ type: 'delete', ...prefixRange(toUtf8('own')) }, {});
    expect((await app.command(folder, 'snapshot', 'restore', file)).err).toMatch(/HS-2947.*personal data/s);
    const byWriter = await app.command(folder, 'snapshot', 'restore', file, '--allow-weaker', '--output', 'json');
    checkOutput(JSON.parse(byWriter.out));
    expect(JSON.parse(byWriter.out)).toMatchObject({ atomic: false, skipped: 1 });
    expect(byWriter).toMatchObject({ code: 0, err: expect.stringContaining('is left out') });
    expect([await stored(), (await app.rest('GET /v1/values/own')).body['values']]).toEqual([[], ['v']]);
    expect(await root.command(folder, 'snapshot', 'restore', file)).toMatchObject({ code: 0 });
  });
});

import { once } from 'node:events';
import { cpSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { codes } from '@hypersync/base';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Database } from '../../src/forge/database.ts';
import { ForgeStore } from '../../src/forge/store.ts';
import type { HistoryEntry } from '../../src/protocol/messages.ts';
import { HEADERS, requestContent, Seals } from '../../src/protocol/signing.ts';
import { beat, SEAL, temporaryDirectory, testForge, vote } from './fixture.ts';

const PATIENTLY = { timeout: 20_000 };

/** Copies the files of a running forge, which is what a crash would leave. */
function crashImage(dataDir: string): string {
  const copy = temporaryDirectory();
  cpSync(dataDir, copy, { recursive: true });
  return copy;
}

describe('the data directory', () => {
  it('keeps the leader, the term, the history, an open split brain and the key across a crash', async () => {
    const first = await testForge();
    await first.client.report(vote('a'));
    await first.client.heartbeat(beat('b', { leadingTerm: 1 }));
    const { client, events, advance } = await testForge({ dataDir: crashImage(first.dataDir) });
    expect(await events()).toEqual(await first.events());
    expect(await client.keys()).toEqual(await first.client.keys());
    advance(200_000);
    await client.report(vote('c'));
    expect((await client.status()).environments).toMatchObject([
      { leader: 'a', term: 2, splitBrain: { nodes: ['a', 'b'] } },
    ]);
    advance(100_001);
    expect((await events()).slice(-2)).toEqual([
      'leader-elected leader-stale c 3',
      'split-brain-healed reconciled c 3',
    ]);
    expect(statSync(join(first.dataDir, 'forge.db')).mode & 0o077).toBe(0);
  });

  it('drops a torn last write as a whole', async () => {
    const first = await testForge();
    await first.client.report(vote('a'));
    const log = 'forge.db-wal';
    const intact = statSync(join(first.dataDir, log)).size;
    await first.client.report(vote('b', { epoch: 200 }));
    const dataDir = crashImage(first.dataDir);
    truncateSync(join(dataDir, log), (intact + statSync(join(dataDir, log)).size) / 2 - 100);
    const { client, events } = await testForge({ dataDir });
    expect(await events()).toEqual(['leader-elected election a 1']);
    expect((await client.leader()).leader).toBe('a');
  });

  it('is refused if it is in use or damaged, and released when listening fails', async () => {
    const { dataDir, port, close } = await testForge();
    await expect(testForge({ dataDir })).rejects.toMatchObject({ code: codes.forgeDirectoryInUse });
    const other = temporaryDirectory();
    await expect(testForge({ dataDir: other, port })).rejects.toMatchObject({ code: codes.forgeListenFailed });
    await testForge({ dataDir: other });
    await close();
    const file = join(dataDir, 'forge.db');
    writeFileSync(file, 'x'.repeat(5000));
    await expect(testForge({ dataDir })).rejects.toMatchObject({ code: codes.forgeDataDamaged });
    await expect(testForge({ dataDir: file })).rejects.toThrow('Cannot write');
  });

  it('confirms nothing after a write has failed', async () => {
    const failures: unknown[] = [];
    const database = new Database(temporaryDirectory(), 'CREATE TABLE t (v);', (error) => failures.push(error));
    database.read('PRAGMA max_page_count = 3');
    database.write('INSERT INTO t VALUES (1)');
    expect(() => database.write('INSERT INTO t VALUES (zeroblob(100000))')).toThrow('full');
    await expect(database.durable()).rejects.toMatchObject({ code: codes.forgeStorageFailed });
    expect(() => database.read('SELECT v FROM t')).toThrow('full');
    expect(failures).toHaveLength(1);
    await database.close();
  });

  it('bounds the history, the outbox and the nonces', async () => {
    const limits = { forgeHistoryEntries: 2, forgeOutboxEntries: 3 };
    const store = new ForgeStore({ directory: temporaryDirectory(), forwards: true, onFailure: () => {}, limits });
    const state = { environment: 'prod', leader: null, term: 1, nodes: [] };
    const dropped = [1, 2, 3, 4].map(() =>
      store.append(
        { ...state, at: '', kind: 'leader-lost', reason: 'leader-left', previous: null },
        { ...state, method: 'highest-epoch', highestTerm: 1, since: null, splitBrain: null },
      ),
    );
    expect(dropped).toEqual([0, 0, 0, 1]);
    expect(store.history({}).map(({ sequence }) => sequence)).toEqual([4, 3]);
    expect(store.outbox(10).map(({ sequence }) => sequence)).toEqual([2, 3, 4]);
    for (const timestamp of [1, 2, 3]) store.rememberNonce(timestamp, `nonce-${timestamp}`);
    store.forgetNoncesBefore(3);
    expect([store.nonces, store.pending]).toEqual([1, 3]);
    await store.close();
  });
});

it('forwards signed history to a ledger in order, through an outage and a restart', async () => {
  const received: string[] = [];
  let isUp = false;
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      const [timestamp, nonce, signature] = Object.values(HEADERS).map((name) => String(request.headers[name]));
      const content = requestContent({ method: 'POST', target: '/in?a=1', timestamp: timestamp!, nonce: nonce!, body });
      const isAuthentic = new Seals([SEAL]).verify(content, signature!) && request.headers.authorization === 'Bearer t';
      const { entries } = JSON.parse(body.toString()) as { entries: HistoryEntry[] };
      if (isUp && isAuthentic) received.push(...entries.map(({ sequence, leader }) => `${sequence} ${leader}`));
      response.writeHead(isUp ? 204 : 503).end();
    });
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const ledger = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/in?a=1`, token: 't' };

  const first = await testForge({ ledger });
  await first.client.report(vote('b'));
  await first.client.report(vote('a'));
  expect(await first.metrics()).toContain('hypersync_federation_ledger_pending 2');
  await first.close();
  const { client } = await testForge({ ledger, dataDir: first.dataDir });
  const state = async (): Promise<unknown> => (await client.status()).ledger;
  await expect.poll(state, PATIENTLY).toEqual({ pending: 2, lastError: 'HTTP status 503' });
  isUp = true;
  await expect.poll(state, PATIENTLY).toEqual({ pending: 0, lastError: null });
  await client.leave(beat('b'));
  await expect.poll(() => received, PATIENTLY).toEqual(['1 b', '2 null', '3 a']);
  await expect(testForge({ ledger: { url: 'ftp://a' } })).rejects.toMatchObject({ code: codes.forgeAddressInvalid });
});

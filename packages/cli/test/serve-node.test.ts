import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@hypersync/client';
import { freePort } from '@hypersync/network';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { hostWith, tokenFor } from '../../runtime/api/test/running.ts';
import { createNode, serveNode, type Host, type Node, type StateMachine } from '../src/library/host.ts';

/** Counts its commands. */
class Counter implements StateMachine {
  #count = 0;

  apply(): Uint8Array {
    this.#count++;
    return this.snapshot();
  }

  read(): readonly Uint8Array[] {
    return [this.snapshot()];
  }

  snapshot(): Uint8Array {
    return Buffer.from(String(this.#count));
  }

  restore(snapshot: Uint8Array): void {
    this.#count = Number(Buffer.from(snapshot).toString());
  }
}

const dataDir = mkdtempSync(join(tmpdir(), 'hypersync embedded '));
const ANY = '127.0.0.1:0';
let host: Host;
let node: Node;
beforeAll(async () => {
  host = await hostWith('raft');
  const bindAddress = `127.0.0.1:${await freePort()}`;
  const prepared = createNode({
    host,
    nodeId: 'n1',
    bindAddress,
    peers: [],
    mechanism: 'raft',
    dataDir,
    credentials: null,
  });
  prepared.registerStateMachine(new Counter());
  node = await prepared.start();
});
afterAll(async () => {
  await node.stop({ drainMs: 0 });
  rmSync(dataDir, { recursive: true });
});

it('serves a custom state machine on the client port and over REST, with the dashboard', async () => {
  const services = await serveNode(node, { host, credentials: null, clientAddress: ANY, apiAddress: ANY });
  const request = async (path: string, init?: RequestInit) => (await fetch(`${services.apiUrl}${path}`, init)).text();
  const client = connect({ addresses: [services.clientAddress!], insecure: true });
  await client.propose('key', 'command');
  client.close();
  const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"value":"command"}' };
  expect(JSON.parse(await request('/v1/proposals', init))).toMatchObject({ answer: '2' });
  expect(JSON.parse(await request('/v1/values/count'))).toMatchObject({ values: ['2'] });
  expect(await request('/v1/leases')).toContain('its own state machine');
  expect(await request('/')).toContain('<title>HyperSync</title>');
  await services.close();
  await expect(request('/livez')).rejects.toThrow('fetch failed');
});

it('applies the access list, and changes to it', async () => {
  const services = await serveNode(node, { host, credentials: null, apiAddress: ANY, tokens: [tokenFor('read')] });
  const headers = { authorization: 'Bearer secret-read' };
  const status = async () => (await fetch(`${services.apiUrl}/v1/cluster`, { headers })).status;
  expect(await status()).toBe(200);
  services.changeTokens([]);
  expect(await status()).toBe(401);
  await services.close();
});

it('leaves nothing open if a listener is refused', async () => {
  const options = { host, credentials: null, clientAddress: `127.0.0.1:${await freePort()}` };
  await expect(serveNode(node, { ...options, apiAddress: '0.0.0.0:0' })).rejects.toMatchObject({ code: 'HS-2312' });
  await (await serveNode(node, options)).close();
});

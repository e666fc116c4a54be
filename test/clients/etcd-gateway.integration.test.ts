import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request as requestHttp, type IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NodeHost } from '../e2e/harness/nodes.ts';
import type { Message } from './etcd/raw-client.ts';
import { configureHyperSync, startEtcd } from './etcd/servers.ts';
import { Workload } from './etcd/workload.ts';
import { startInProcess, type NodesInProcess } from './nodes-in-process.ts';

/** Sends a POST, or a GET without a body, and resolves when the response has begun. */
type Send = (path: string, body?: string) => Promise<IncomingMessage>;

const PATHS: Readonly<Record<string, string>> = {
  'KV.Range': 'kv/range',
  'KV.Put': 'kv/put',
  'KV.DeleteRange': 'kv/deleterange',
  'KV.Txn': 'kv/txn',
  'Lease.LeaseGrant': 'lease/grant',
  'Lease.LeaseRevoke': 'kv/lease/revoke',
  'Lease.LeaseTimeToLive': 'kv/lease/timetolive',
  'Lease.LeaseLeases': 'lease/leases',
};

/** Writes a request of the workload in etcd's JSON form. */
function toJson(request: Message): string {
  return JSON.stringify(request, (name, value: unknown) => {
    if (typeof value !== 'string') return value;
    return ['key', 'range_end', 'value'].includes(name) ? btoa(value) : value.replace('NotE', 'Not_E').toUpperCase();
  });
}

/** Parses a response, and masks what depends on the server's identity, on time or on the order of a hash table. */
function comparable(json: string): unknown {
  return JSON.parse(json, (name, value: unknown) => {
    if (['cluster_id', 'member_id', 'raft_term', 'hash'].includes(name)) return typeof value;
    if (name === 'TTL' && Number(value) > 1000) return `long ${typeof value}`;
    if (name === 'keys' || name === 'leases') return (value as unknown[]).map((one) => JSON.stringify(one)).sort();
    return value;
  });
}

/** Returns the paths of all fields, with their types. */
function formOf(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return [`${path}: ${typeof value}`];
  return Object.entries(value).flatMap(([name, field]) => formOf(field, `${path}/${name}`));
}

/** The bytes in which each response has arrived. Node.js joins the chunks that it reads together. */
const wires = new WeakMap<IncomingMessage, readonly Buffer[]>();

/** Returns the HTTP chunks that have arrived whole. JSON has no carriage return, so none is part of a chunk. */
function chunksOf(response: IncomingMessage): string[] {
  const wire = Buffer.concat(wires.get(response)!).toString();
  const lines = wire.slice(wire.indexOf('\r\n\r\n') + 4).split('\r\n');
  return lines.slice(0, -1).filter((line, i) => i % 2 === 1 && line !== '');
}

describe("HyperSync's JSON gateway and that of real etcd", () => {
  let host: NodeHost;
  let node: NodesInProcess;
  let etcd: Awaited<ReturnType<typeof startEtcd>>;
  /** That of etcd, then that of HyperSync. */
  let senders: readonly Send[];

  beforeAll(async () => {
    host = await NodeHost.create();
    etcd = await startEtcd(host.folder);
    const { configurations, addresses, tls } = await configureHyperSync(host, ['n1']);
    node = await startInProcess(host, configurations);
    const pem = { ca: readFileSync(tls.ca), cert: readFileSync(tls.cert), key: readFileSync(tls.key) };
    senders = [`http://${etcd.address}`, `https://${addresses[0]}`].map((url) => async (path, body) => {
      const send = url.startsWith('https') ? requestHttps : requestHttp;
      const request = send(url + path, { method: body === undefined ? 'GET' : 'POST', ...pem }).end(body);
      const wire: Buffer[] = [];
      const record = (bytes: Buffer) => wire.push(bytes);
      request.once('socket', (socket) => {
        socket.on('data', record);
        request.once('close', () => socket.off('data', record));
      });
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      wires.set(response, wire);
      return response;
    });
  });
  afterAll(async () => {
    await etcd?.stop();
    await node?.stop();
    await host?.remove();
  });

  /** Sends a request to both servers, and returns what `view` makes of the response if they agree. */
  async function compare(path: string, body?: string, view = comparable): Promise<Message> {
    const [expected, actual] = await Promise.all(
      senders.map(async (send) => {
        const response = await send(path, body);
        const { statusCode, headers } = response;
        return { statusCode, type: headers['content-type'], body: view(await text(response)) };
      }),
    );
    // etcd 3.4 answers a failed precondition with 412. The version that we report answers it with 400.
    if (expected!.statusCode === 412) expected!.statusCode = 400;
    expect(actual, `${path} ${body}`).toEqual(expected);
    return expected!.body as Message;
  }

  /** Opens a stream at both servers, and compares its first chunks. */
  async function compareChunks(path: string, body: string, count: number): Promise<void> {
    const [expected, actual] = await Promise.all(
      senders.map(async (send) => {
        const response = await send(path, body);
        response.resume();
        await expect.poll(() => chunksOf(response).length, { timeout: 20_000 }).toBeGreaterThanOrEqual(count);
        const chunks = chunksOf(response);
        response.destroy();
        return chunks.slice(0, count).map((chunk) => [response.statusCode, chunk.at(-1), comparable(chunk)]);
      }),
    );
    expect(actual, `${path} ${body}`).toEqual(expected);
  }

  it('give the same responses and errors to random requests', async () => {
    const workload = new Workload(3);
    for (let count = 0; count < 300; count++) {
      const [method, request] = workload.next();
      const response = await compare(`/${count % 2 === 0 ? 'v3' : 'v3beta'}/${PATHS[method]}`, toJson(request));
      workload.revision = Number(response['header']?.revision ?? workload.revision);
    }
    await compare('/v3/kv/compaction', `{"revision":"${workload.revision - 1}"}`);
    await compare('/v3/kv/range', '{"key":"YQ==","revision":2}');
  });

  it('stream the same chunks for watches, renewals and elections, and lock alike', async () => {
    await compare('/v3/lease/grant', '{"ID":77,"TTL":600}');
    await compareChunks('/v3/lease/keepalive', '{"ID":77}\n{"ID":"78"}', 2);
    const locked = await compare('/v3/lock/lock', '{"name":"bA==","lease":77}');
    const { key } = locked;
    // Each watch covers one revision, because a server may split several revisions into responses as it likes.
    const compareEvent = ({ header }: Message): Promise<void> => {
      const watch = { create_request: { key, start_revision: header.revision, prev_kv: true } };
      return compareChunks('/v3/watch', JSON.stringify(watch), 2);
    };
    await compareEvent(locked);
    await compareEvent(await compare('/v3/lock/unlock', JSON.stringify({ key })));
    await compare('/v3/election/leader', '{"name":"ZQ=="}');
    const { leader } = await compare('/v3/election/campaign', '{"name":"ZQ==","lease":77,"value":"MQ=="}');
    await compare('/v3/election/proclaim', JSON.stringify({ leader, value: 'Mg==' }));
    await compare('/v3/election/leader', '{"name":"ZQ=="}');
    await compareChunks('/v3/election/observe', '{"name":"ZQ=="}', 1);
    await compare('/v3/election/resign', JSON.stringify({ leader }));
  });

  it('describe the cluster with the same fields', async () => {
    const form = (json: string): string[] => formOf(JSON.parse(json));
    await compare('/version', undefined, form);
    for (const path of ['cluster/member/list', 'maintenance/status', 'maintenance/hash'])
      await compare(`/v3/${path}`, '', form);
  });

  it('refuse the same invalid requests with the same status', async () => {
    const code = (json: string): unknown => JSON.parse(json).code;
    for (const body of ['', '{', '[]', '{"key":"!"}', '{"key":"YQ==","sort_order":"up"}', '{"key":"YQ==","limit":1.5}'])
      await compare('/v3/kv/range', body, code);
    await compare('/v3/kv/range', '{"key":"YQ==","countOnly":true,"unknown":1,"limit":null} and more');
    await compare('/v3/auth/authenticate', '{}');
    for (const [path, body] of [['/v3/kv/range'], ['/v3/other', '{}'], ['/version', '{}']] as const)
      await compare(path, body, String);
  });
});

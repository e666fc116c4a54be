// @module-tag slow
import { createConnection } from 'node:net';
import type { Worker } from 'node:worker_threads';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Traces } from '@hypersync/host';
import { bundledMechanism, sandboxedHost } from '../../host/test/sandboxed-host.ts';
import { openApi, type Api, type Selection } from '../src/index.ts';
import { errorOf, problemOf } from '../src/problem.ts';
import { ask, catalog, configured, hostWith, PRO, startRunning, type Running } from './running.ts';

describe('the API over a cluster', () => {
  let running: Running;
  beforeAll(async () => {
    // A test counts the worker threads.
    const host = await sandboxedHost([configured(await bundledMechanism('raft'))], PRO);
    running = await startRunning({ host });
    await running.nodes[0]!.propose('first', { timeoutMs: 20_000 });
  });
  afterAll(() => running[Symbol.asyncDispose]());

  it('reports the status as each node sees it', async () => {
    const { status, body } = await ask(running.apis[1]!, '/v1/cluster');
    expect(status).toBe(200);
    expect(body).toMatchObject({ node: 'n2', epoch: 1, mechanism: { id: 'raft' }, mayStillFail: 1, fault: null });
  });

  it('decides a value and reads it at another node', async () => {
    const proposed = await ask(running.apis[0]!, '/v1/proposals', { body: { key: 'color', value: 'blue' } });
    expect(proposed).toMatchObject({ status: 200, body: { success: true, value: 'blue', node: 'n1' } });
    const reading = await ask(running.apis[2]!, '/v1/values/color');
    expect(reading).toMatchObject({ status: 200, body: { key: 'color', values: ['blue'], node: 'n3' } });
  });

  it('deletes a key only if it holds the expected value', async () => {
    const [api] = running.apis;
    const release = async (expected: string) =>
      (await ask(api!, '/v1/proposals', { body: { key: 'lock', value: null, expected } })).body['success'];
    await ask(api!, '/v1/proposals', { body: { key: 'lock', value: 'b' } });
    expect(await release('a')).toBe(false);
    expect((await ask(api!, '/v1/values/lock')).body['values']).toEqual(['b']);
    expect(await release('b')).toBe(true);
    expect((await ask(api!, '/v1/values/lock')).body['values']).toEqual([]);
  });

  it('applies a retry once, even at another node', async () => {
    const request = { body: { key: 'count', value: 'one', expected: null }, headers: { 'idempotency-key': 'k-1' } };
    const patient = { ...request, body: { ...request.body, timeoutMs: 20_000 } };
    const first = await ask(running.apis[0]!, '/v1/proposals', request);
    for (const api of running.apis)
      expect((await ask(api, '/v1/proposals', patient)).body).toMatchObject({
        success: true,
        position: first.body['position'],
      });
    const other = await ask(running.apis[1]!, '/v1/proposals', { ...request, headers: { 'idempotency-key': 'k-2' } });
    expect(other.body['success']).toBe(false);
  });

  it('rejects an Idempotency-Key that was used with another request', async () => {
    const headers = { 'idempotency-key': 'k-3' };
    await ask(running.apis[0]!, '/v1/proposals', { body: { value: 'a' }, headers });
    const { status, body } = await ask(running.apis[0]!, '/v1/proposals', { body: { value: 'b' }, headers });
    expect([status, body['code']]).toEqual([422, 'HS-2310']);
  });

  it('executes a different request with a used key at a node that has not seen the key', async () => {
    const headers = { 'idempotency-key': 'k-4' };
    for (const [i, value] of ['a', 'b'].entries())
      expect(await ask(running.apis[i]!, '/v1/proposals', { body: { key: 'reused', value }, headers })).toMatchObject({
        status: 200,
      });
    expect((await ask(running.apis[0]!, '/v1/values/reused')).body['values']).toEqual(['b']);
  });

  it('returns non-UTF-8 bytes as base64', async () => {
    const value = { base64: 'AP8=' };
    await ask(running.apis[0]!, '/v1/proposals', { body: { key: 'a/b c', value } });
    expect((await ask(running.apis[0]!, '/v1/values/a%2Fb%20c')).body['values']).toEqual([value]);
  });

  it('rejects a selection on a running cluster and names the migration command', async () => {
    const selection = { method: 'PUT', body: { mechanism: 'raft', config: { electionTimeoutMs: 700 } } };
    const { status, body } = await ask(running.apis[0]!, '/v1/cluster/mechanism', selection);
    expect([status, body['code']]).toEqual([409, 'HS-2308']);
    expect(body['detail']).toContain(`hypersync migrate start --to raft --protocol-config '{"electionTimeoutMs":700}'`);
  });

  it('refuses what the tier lacks, and says which tier has it', async () => {
    const { status, body } = await ask(running.apis[0]!, '/v1/cluster/migration', { body: { mechanism: 'pbft' } });
    expect([status, body['code']]).toEqual([403, 'HS-2309']);
    expect(body).toMatchObject({ details: { tier: 'advanced', installed: 'pro' } });
  });

  it('rejects a cluster that is larger than the tier allows', async () => {
    const members = Array.from({ length: 26 }, (_, i) => ({ id: `m${i}`, address: '' }));
    const target = { mechanism: 'raft', members };
    const { body } = await ask(running.apis[0]!, '/v1/cluster/migration/plan', { body: target });
    expect(body['code']).toBe('HS-2013');
  });

  it('recommends by needs and round-trip time, and refuses an unknown need', async () => {
    const recommend = (query: string) => ask(running.apis[0]!, `/v1/recommendation?consistency=linearizable&${query}`);
    const { body } = await recommend('needs=locks&roundTripMs=150');
    const settings = { electionTimeoutMs: 2000, heartbeatIntervalMs: 200 };
    expect(body).toHaveProperty(['mechanisms', 0], expect.objectContaining({ mechanism: 'raft', settings }));
    expect(await recommend('needs=queues')).toMatchObject({ status: 400 });
  });

  it('lets the plugin validate a configuration', async () => {
    const validate = (config: object) =>
      ask(running.apis[0]!, '/v1/mechanisms/raft/validate', { body: { config, nodes: 3 } });
    expect((await validate({ electionTimeoutMs: 2000 })).body).toMatchObject({ valid: true, judge: 'plugin' });
    const { body } = await validate({ electionTimeoutMs: 1, no: 1 });
    const keys = (body['problems'] as { key: string }[]).map(({ key }) => key);
    expect(body['valid']).toBe(false);
    expect(keys).toEqual(expect.arrayContaining(['electionTimeoutMs', 'no']));
  });

  it('validates one configuration at a time, with a bounded queue', async () => {
    let open = 0;
    let most = 0;
    const count = (worker: Worker): void => {
      most = Math.max(most, ++open);
      worker.once('exit', () => open--);
    };
    process.on('worker', count);
    const validate = () => ask(running.apis[0]!, '/v1/mechanisms/raft/validate', { body: {} });
    const answers = await Promise.all(Array.from({ length: 20 }, validate));
    process.off('worker', count);
    expect(most).toBe(1);
    const codes = answers.map(({ body }) => body['code'] ?? 'judged');
    expect(new Set(codes)).toEqual(new Set(['judged', 'HS-2305']));
    expect((await validate()).body['valid']).toBe(true);
  });

  it('returns all events if the requested number is from before a restart', async () => {
    const after = async (number: number) =>
      (await ask(running.apis[0]!, `/v1/cluster/events?after=${number}`)).body['events'] as { number: number }[];
    expect((await after(100_000))[0]).toMatchObject({ number: 1 });
    const newest = (await after(0)).at(-1)!.number;
    expect((await after(newest)).filter(({ number }) => number <= newest)).toEqual([]);
  });

  it.each([
    ['a key that is missing', { key: 'a', valeu: 1 }, 400, 'HS-2306'],
    ['a duplicate key', '{"value":"a","value":"b"}', 400, 'HS-1003'],
    ['a comparison without a key', { value: 'a', expected: 'b' }, 400, 'HS-2306'],
    ['more bytes than the request limit', { value: 'x'.repeat(2 ** 22) }, 413, 'HS-1008'],
    ["a value above the cluster's limit", { value: 'x'.repeat(2 ** 20 + 1) }, 413, 'HS-1008'],
  ])('refuses %s in a body', async (_what, sent, expected, code) => {
    const { status, headers, body } = await ask(running.apis[0]!, '/v1/proposals', { body: sent });
    expect([status, body['code'], body['type']]).toEqual([expected, code, `/errors/${code}`]);
    expect(headers.get('content-type')).toContain('application/problem+json');
    expect((await ask(running.apis[0]!, String(body['type']))).body['code']).toBe(code);
  });

  it('answers HEAD probes', async () => {
    const { status, body } = await fetch(`${running.apis[0]!.address}/readyz`, { method: 'HEAD' });
    expect([status, body]).toEqual([200, null]);
  });

  it('distinguishes a wrong method from a wrong path', async () => {
    const { status, headers, body } = await ask(running.apis[0]!, '/v1/proposals');
    expect([status, body['code'], headers.get('allow')]).toEqual([405, 'HS-2304', 'POST']);
    expect((await ask(running.apis[0]!, '/v1/nothing')).body['code']).toBe('HS-2303');
  });

  it('sets security headers, and limits the dashboard to same-origin resources', async () => {
    const policy = async (path: string): Promise<string | null> => {
      const { headers } = await fetch(`${running.apis[0]!.address}${path}`);
      expect(headers.get('x-content-type-options')).toBe('nosniff');
      return headers.get('content-security-policy');
    };
    expect(await policy('/v1/cluster')).toBe("default-src 'none'; frame-ancestors 'none'");
    expect(await policy('/v1/nothing')).toBe("default-src 'none'; frame-ancestors 'none'");
    const page = await policy('/');
    expect(page).toContain("default-src 'none'; script-src 'self'; style-src 'self'");
    expect(page).not.toContain('unsafe');
  });

  it('rejects cross-origin requests', async () => {
    const cancel = async (origin: string): Promise<unknown> => {
      const path = '/v1/cluster/migration/cancel';
      return (await ask(running.apis[0]!, path, { method: 'POST', headers: { origin } })).body;
    };
    expect(await cancel('https://evil.example')).toMatchObject({ code: 'HS-2314' });
    expect(await cancel('null')).toMatchObject({ code: 'HS-2314' });
    expect(await cancel(running.apis[0]!.address)).toEqual({ cancelled: false });
  });

  it('rejects a non-loopback Host header when it has no tokens', async () => {
    const socket = createConnection(Number(new URL(running.apis[0]!.address).port), '127.0.0.1');
    socket.write('GET /v1/cluster HTTP/1.1\r\nHost: evil.example\r\nConnection: close\r\n\r\n');
    let answer = '';
    for await (const part of socket) answer += String(part);
    expect(answer).toContain('HS-2314');
  });
});

it('passes on the trace context of a request', async () => {
  const seen: unknown[] = [];
  const traces = {
    span: (name: string, parent: string | undefined, request: () => Promise<unknown>) => {
      seen.push([name, parent]);
      return request();
    },
  } as unknown as Traces;
  await using running = await startRunning({ nodes: 1, node: () => ({ traces }) });
  const traceparent = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
  const [api] = running.apis as [Api];
  await ask(api, '/v1/proposals', { body: { key: 'color', value: 'blue' }, headers: { traceparent } });
  await ask(api, '/v1/values/color');
  expect(seen).toEqual([
    ['propose', traceparent],
    ['read', undefined],
  ]);
});

it('withholds the message of an unexpected error', () => {
  const problem = problemOf(errorOf(new Error('cannot read /etc/secret')));
  expect([problem.status, problem.code]).toEqual([500, 'HS-1001']);
  expect(JSON.stringify(problem)).not.toContain('secret');
});

describe('an API before its cluster has formed', () => {
  it('is live but neither started nor ready, and accepts a mechanism selection', async () => {
    const host = await hostWith('raft');
    const chosen: Selection[] = [];
    const select = async (selection: Selection): Promise<void> => void chosen.push(selection);
    const api = await openApi({ host, catalog, node: null, listen: '127.0.0.1:0', tokens: null, select });
    const statuses = await Promise.all(['/livez', '/startupz', '/readyz', '/v1/node'].map((path) => ask(api, path)));
    expect(statuses.map(({ status }) => status)).toEqual([200, 503, 503, 200]);
    const body = { mechanism: 'raft', config: { electionTimeoutMs: 700 } };
    const answer = await ask(api, '/v1/cluster/mechanism', { method: 'PUT', body });
    expect(answer.body).toMatchObject({ mechanism: 'raft', effect: 'at-forming', config: { electionTimeoutMs: 700 } });
    expect(chosen).toEqual([body]);
    await api.close();
  });
});

import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { HyperSyncError } from '@hypersync/base';
import { afterEach, expect, it } from 'vitest';
import { Traces } from '../../src/telemetry/traces.ts';
import { systemTime } from '../../src/primitives/time.ts';

interface Span {
  readonly traceId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly status: { readonly message?: string };
}
interface Batch {
  readonly resourceSpans: readonly { readonly scopeSpans: readonly { readonly spans: readonly Span[] }[] }[];
}

const TRACE = '0af7651916cd43dd8448eb211c80319c';
const answer = { position: { class: 'total-order', epoch: 2, index: 7 } } as const;
const open: { close(): unknown }[] = [];
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one.close();
});

/** Starts a collector on loopback that stores spans and answers with `status`. */
async function collector(status: () => number = () => 200) {
  const spans: Span[] = [];
  const take = async (request: IncomingMessage): Promise<void> => {
    const batch = (await json(request)) as Batch;
    spans.push(...batch.resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans)));
  };
  const server = createServer((request, response) => {
    void take(request).then(() => response.writeHead(status()).end());
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  open.push(server);
  const failures: HyperSyncError[] = [];
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1/traces`;
  // Export only when the test calls `flush`.
  const time = { ...systemTime, monotonic: () => 0, wake: () => () => {} };
  const traces = new Traces({ endpoint, node: 'n1', failed: (error) => failures.push(error), time });
  open.push(traces);
  return { spans, failures, traces };
}

it("exports a request's span as part of the client's trace", async () => {
  const { spans, traces } = await collector();
  expect(await traces.span('propose', `00-${TRACE}-b7ad6b7169203331-01`, async () => answer)).toBe(answer);
  const refused = traces.span('read', `00-${TRACE}-b7ad6b7169203331-01`, async (): Promise<typeof answer> => {
    throw new HyperSyncError('HS-2017', 'no answer');
  });
  await expect(refused).rejects.toThrow('no answer');
  await traces.flush();
  const [proposed, read] = spans as [Span, Span];
  expect(proposed).toMatchObject({ traceId: TRACE, parentSpanId: 'b7ad6b7169203331', name: 'propose', status: {} });
  expect(BigInt(proposed.endTimeUnixNano) >= BigInt(proposed.startTimeUnixNano)).toBe(true);
  expect(read).toMatchObject({ name: 'read', status: { message: 'HS-2017' } });
});

it('limits the rate of root spans, and omits requests that the client did not sample', async () => {
  const { spans, traces } = await collector();
  for (let i = 0; i < 50; i++) await traces.span('propose', i % 2 === 0 ? undefined : 'nonsense', async () => answer);
  await traces.span('read', `00-${TRACE}-b7ad6b7169203331-00`, async () => answer);
  await traces.flush();
  expect(spans).toHaveLength(10);
  expect(spans.every(({ name, parentSpanId }) => name === 'propose' && parentSpanId === undefined)).toBe(true);
});

it('does not fail requests when the collector refuses spans, and reports that once', async () => {
  let status = 503;
  const { failures, traces } = await collector(() => status);
  const ask = async (): Promise<void> => {
    await traces.span('propose', undefined, async () => answer);
    await traces.flush();
  };
  await ask();
  await ask();
  expect(failures.map(({ code }) => code)).toEqual(['HS-2214']);
  status = 200;
  await ask();
  status = 503;
  await ask();
  expect(failures).toHaveLength(2);
});

it('limits the buffered spans, however many requests end together', async () => {
  const { spans, traces } = await collector();
  const requests = Array.from({ length: 3000 }, () =>
    traces.span('propose', `00-${TRACE}-b7ad6b7169203331-01`, async () => answer),
  );
  expect(await Promise.all(requests)).toHaveLength(3000);
  await traces.flush();
  expect(spans).toHaveLength(2048);
});

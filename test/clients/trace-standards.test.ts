import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import { createServer as createHttp2Server, type Http2Server } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { inspect } from 'node:util';
import { gunzipSync } from 'node:zlib';
import protobuf from 'protobufjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readTraceSettings } from '../../packages/runtime/host/src/telemetry/otel-environment.ts';
import { parseTraceContext } from '../../packages/runtime/host/src/telemetry/trace-context.ts';
import { Traces } from '../../packages/runtime/host/src/telemetry/traces.ts';

const TRACE = '0af7651916cd43dd8448eb211c80319c';
const SPAN = 'b7ad6b7169203331';
const PARENT = `00-${TRACE}-${SPAN}-01`;
type Variables = Readonly<Record<string, string>>;

/** The fields of opentelemetry-proto that a node sends. */
const REQUEST = protobuf
  .parse(
    `syntax = "proto3";
    message Request { repeated ResourceSpans resource_spans = 1; }
    message ResourceSpans { Resource resource = 1; repeated ScopeSpans scope_spans = 2; }
    message Resource { repeated KeyValue attributes = 1; }
    message ScopeSpans { repeated Span spans = 2; }
    message KeyValue { string key = 1; AnyValue value = 2; }
    message AnyValue { oneof value { string string_value = 1; int64 int_value = 3; } }
    message Span { bytes trace_id = 1; string trace_state = 3; bytes parent_span_id = 4; string name = 5; int32 kind = 6;
      fixed64 start_time_unix_nano = 7; repeated KeyValue attributes = 9; fixed32 flags = 16; }`,
  )
  .root.lookupType('Request');

function expectProtobuf(bytes: Uint8Array): void {
  const span = {
    traceId: Buffer.from(TRACE, 'hex'),
    parentSpanId: Buffer.from(SPAN, 'hex'),
    traceState: 'vendor=1',
    name: 'propose',
    kind: 2,
    flags: 1,
    startTimeUnixNano: expect.stringMatching(/^\d{19}$/),
    attributes: [{ value: { stringValue: 'total-order' } }, { value: { intValue: '300' } }],
  };
  const decoded = REQUEST.toObject(REQUEST.decode(bytes), { longs: String });
  expect(decoded).toMatchObject({ resourceSpans: [{ scopeSpans: [{ spans: [span] }] }] });
}

async function listening(server: Server | Http2Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Starts a collector on loopback. With a status of null, it never answers. */
async function collector(status: number | null = 200) {
  const received: { url: string | undefined; headers: IncomingHttpHeaders; body: Buffer }[] = [];
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      received.push({ url: request.url, headers: request.headers, body });
      if (status !== null) response.writeHead(status).end();
    });
  });
  return { received, address: await listening(server) };
}

/** Records one request for each parent, and returns everything that a node would log. */
async function exportWith(variables: Variables, parents: readonly (string | undefined)[] = [PARENT]): Promise<string> {
  const logged: unknown[] = [];
  const log = (entry: unknown): void => void logged.push(entry);
  const traces = new Traces({ ...readTraceSettings(variables, null, log)!, node: 'n1', failed: log });
  const answer = { position: { class: 'total-order', epoch: 300, index: 7 } } as const;
  for (const parent of parents) await traces.span('propose', parent, async () => answer, 'vendor=1');
  await traces.close();
  return logged.map((entry) => inspect(entry)).join('\n');
}

describe('trace context', () => {
  it.each([
    `00-${'0'.repeat(32)}-${SPAN}-01`,
    `00-${TRACE}-${'0'.repeat(16)}-01`,
    `ff-${TRACE}-${SPAN}-01`,
    `${PARENT}-more`,
    `01-${TRACE}-${SPAN}-01.more`,
    `${PARENT}, ${PARENT}`,
    PARENT.toUpperCase(),
  ])('%s is invalid', (header) => expect(parseTraceContext(header, 'a=1')).toBeNull());

  it.each([
    [`cc-${TRACE}-${SPAN}-01-more`, true],
    [`00-${TRACE}-${SPAN}-03`, true],
    [`00-${TRACE}-${SPAN}-02`, false],
  ])('%s is sampled: %s', (header, isSampled) =>
    expect(parseTraceContext(header)).toMatchObject({ traceId: TRACE, isSampled }),
  );

  it.each([
    ['a=1 ,, t@s=x y', 'a=1,t@s=x y'],
    ['a=1,a=2', ''],
    ['A=1', ''],
    ['a=b=c', ''],
    [Array.from({ length: 33 }, (_, i) => `k${i}=1`).join(','), ''],
  ])('the state %s is kept as "%s"', (header, state) => expect(parseTraceContext(PARENT, header)?.state).toBe(state));
});

describe('OTEL variables', () => {
  const BASE = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:1/base/' };

  it.each<[Variables, string | null, string | undefined]>([
    [{}, null, undefined],
    [BASE, null, 'http://127.0.0.1:1/base/v1/traces'],
    [{ ...BASE, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://127.0.0.1:2/own' }, null, 'http://127.0.0.1:2/own'],
    [BASE, 'http://127.0.0.1:3/set', 'http://127.0.0.1:3/set'],
    [{ OTEL_TRACES_EXPORTER: 'otlp' }, null, 'http://localhost:4318/v1/traces'],
    [{ OTEL_SDK_DISABLED: 'TRUE' }, 'http://127.0.0.1:3/set', undefined],
    [{ ...BASE, OTEL_TRACES_EXPORTER: 'none' }, null, undefined],
  ])('%o with the setting %s export to %s', (variables, setting, endpoint) => {
    expect(readTraceSettings(variables, setting, expect.unreachable)?.endpoint).toBe(endpoint);
  });

  it('set the headers and the resource', async () => {
    const { received, address } = await collector();
    await exportWith({
      OTEL_EXPORTER_OTLP_ENDPOINT: `http://${address}`,
      OTEL_EXPORTER_OTLP_HEADERS: 'Authorization=Bearer%20a=b, x-team=db',
      OTEL_SERVICE_NAME: 'orders',
      OTEL_RESOURCE_ATTRIBUTES: 'service.name=other,zone=a%2Cb',
    });
    expect(received).toMatchObject([{ url: '/v1/traces', headers: { authorization: 'Bearer a=b', 'x-team': 'db' } }]);
    expect(received[0]!.body.toString()).toMatch(
      /"service.name"[^}]*"orders".*"zone"[^}]*"a,b".*"traceState":"vendor=1"/,
    );
  });

  it.each([
    ['always_on', '', 3],
    ['always_off', '', 0],
    ['parentbased_always_on', '', 2],
    ['parentbased_always_off', '', 1],
    ['parentbased_traceidratio', '0', 1],
    ['traceidratio', '1', 3],
  ])('the sampler %s %s records %i of a sampled, an unsampled and a new trace', async (sampler, ratio, count) => {
    const { received, address } = await collector();
    await exportWith(
      {
        OTEL_EXPORTER_OTLP_ENDPOINT: `http://${address}`,
        OTEL_TRACES_SAMPLER: sampler,
        OTEL_TRACES_SAMPLER_ARG: ratio,
      },
      [PARENT, PARENT.replace(/1$/, '0'), undefined],
    );
    expect(received.flatMap(({ body }) => body.toString().match(/"spanId"/g))).toHaveLength(count);
  });

  it('select compressed protobuf over HTTP', async () => {
    const { received, address } = await collector();
    await exportWith({
      OTEL_EXPORTER_OTLP_ENDPOINT: `http://${address}`,
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf',
      OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
    });
    expect(received[0]!.headers).toMatchObject({
      'content-type': 'application/x-protobuf',
      'content-encoding': 'gzip',
    });
    expectProtobuf(gunzipSync(received[0]!.body));
  });

  it.each([
    ['0', /^$/],
    ['16', /gRPC status 16/],
  ])('select gRPC, which answers with status %s', async (status, logged) => {
    const bodies: Buffer[] = [];
    const server = createHttp2Server((request, response) => {
      response.addTrailers({ 'grpc-status': status });
      void buffer(request).then((body) => (bodies.push(body), response.end(Buffer.alloc(5))));
    });
    const endpoint = `http://${await listening(server)}`;
    expect(await exportWith({ OTEL_EXPORTER_OTLP_ENDPOINT: endpoint, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' })).toMatch(
      logged,
    );
    expectProtobuf(bodies[0]!.subarray(5));
  });

  it.each([
    [401, 'status 401'],
    [null, 'did not respond in time'],
  ])('keep credentials out of the log when the collector answers %s', async (status, reason) => {
    const { received, address } = await collector(status);
    const logged = await exportWith({
      OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `http://user:secret@${address}/secret?key=secret`,
      OTEL_EXPORTER_OTLP_HEADERS: 'key=secret%0A',
      OTEL_EXPORTER_OTLP_TIMEOUT: '1000',
    });
    expect(received[0]!.headers.authorization).toBe(`Basic ${btoa('user:secret')}`);
    expect(logged).toContain('OTEL_EXPORTER_OTLP_HEADERS is not used');
    expect(logged).toContain(reason);
    expect(logged).not.toContain('secret');
  });
});

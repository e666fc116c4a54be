import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { constants, createServer, type ServerHttp2Stream, type Settings } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { Server, ServerCredentials, status, type handleBidiStreamingCall, type handleUnaryCall } from '@grpc/grpc-js';
import { expect, it, onTestFinished } from 'vitest';
import { GrpcConnection } from '../src/cluster/grpc-client.ts';

function connectTo(port: number): GrpcConnection {
  const connection = new GrpcConnection(`127.0.0.1:${port}`, null);
  onTestFinished(() => connection.close());
  return connection;
}

/** Connects to a grpc-js server with `/t/echo`, `/t/reverse` and `/t/refuse`, and the stream `/t/echoes`. */
async function grpcServer(): Promise<GrpcConnection> {
  const methods: Record<string, handleUnaryCall<Buffer, Buffer>> = {
    echo: ({ request }, reply) => reply(null, request),
    reverse: ({ request }, reply) => reply(null, Buffer.from(request.toReversed())),
    refuse: (_, reply) => reply({ code: status.RESOURCE_EXHAUSTED }),
  };
  const server = new Server();
  const same = (bytes: Buffer): Buffer => bytes;
  for (const [name, handle] of Object.entries(methods)) server.register(`/t/${name}`, handle, same, same, 'unary');
  const echoes: handleBidiStreamingCall<Buffer, Buffer> = (call) =>
    void call.on('data', (message: Buffer) => call.write(message));
  server.register('/t/echoes', echoes, same, same, 'bidi');
  onTestFinished(() => server.forceShutdown());
  return connectTo(await promisify(server.bindAsync.bind(server))('127.0.0.1:0', ServerCredentials.createInsecure()));
}

/** Connects to an HTTP/2 server that calls `answer` once it has read a request and sent the headers of a reply. */
async function http2Server(
  answer: (stream: ServerHttp2Stream) => void,
  settings: Settings = {},
): Promise<GrpcConnection> {
  const server = createServer({ settings }).listen(0, '127.0.0.1');
  server.on('stream', (stream: ServerHttp2Stream) => {
    stream.on('error', () => {}).resume();
    stream.on('end', () => {
      stream.respond({ ':status': 200 });
      answer(stream);
    });
  });
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return connectTo((server.address() as AddressInfo).port);
}

const REPLY = Buffer.of(0, 0, 0, 0, 2, 7, 8);

it('gives each of many concurrent calls its own reply, across methods and beyond the first window', async () => {
  const connection = await grpcServer();
  const requests = Array.from({ length: 400 }, () => randomBytes(300));
  const replies = await Promise.all(
    requests.map((bytes, i) => connection.call(i % 3 ? '/t/echo' : '/t/reverse', bytes)),
  );
  expect(replies.map((bytes, i) => (i % 3 ? bytes : bytes.reverse()).toString('hex'))).toEqual(
    requests.map((bytes) => bytes.toString('hex')),
  );
});

it.each([0, 16_379, 16_380, 40_000, 1_000_000])('sends and receives a message of %i bytes', async (size) => {
  const [connection, request] = [await grpcServer(), randomBytes(size)];
  expect((await connection.call('/t/echo', request)).equals(request)).toBe(true);
});

it("exchanges messages on a stream in order, beyond the stream's first window", async () => {
  const connection = await grpcServer();
  const requests = Array.from({ length: 60 }, (_, i) => randomBytes(i % 3 === 0 ? 20_000 : i - 1));
  const replies: Buffer[] = [];
  await new Promise<void>((resolve, reject) => {
    const onMessage = (reply: Buffer): void => {
      if (replies.push(reply) === requests.length) resolve();
    };
    const send = connection.stream('/t/echoes', { onMessage, onEnd: reject });
    for (const request of requests) send(request);
  });
  expect(replies.map((bytes) => bytes.toString('hex'))).toEqual(requests.map((bytes) => bytes.toString('hex')));
});

it('separates messages that share a frame, or whose prefix is split between frames', async () => {
  const bytes = Buffer.concat([REPLY, REPLY, Buffer.of(0, 0, 0, 0, 1, 9)]);
  const connection = await http2Server((stream) =>
    stream.write(bytes.subarray(0, 16), () => stream.end(bytes.subarray(16))),
  );
  expect(await connection.call('/t/any', REPLY)).toEqual(Buffer.of(9));
});

it('rejects a refused, an unknown and an oversized call, and stays usable', async () => {
  const connection = await grpcServer();
  await expect(connection.call('/t/refuse', REPLY)).rejects.toThrow('/t/refuse failed');
  await expect(connection.call('/t/unknown', REPLY)).rejects.toThrow('/t/unknown failed');
  await expect(connection.call('/t/echo', Buffer.alloc(5_000_000))).rejects.toThrow('/t/echo failed');
  expect(await connection.call('/t/echo', REPLY)).toEqual(REPLY);
});

it("respects the server's limit on concurrent streams from the first call", async () => {
  const connection = await http2Server((stream) => stream.end(REPLY), { maxConcurrentStreams: 2 });
  const replies = await Promise.all(Array.from({ length: 20 }, () => connection.call('/t/any', REPLY)));
  expect(replies).toEqual(Array.from({ length: 20 }, () => Buffer.of(7, 8)));
});

it('answers a ping', async () => {
  const connection = await http2Server((stream) => stream.session!.ping(() => stream.end(REPLY)));
  expect(await connection.call('/t/any', REPLY)).toEqual(Buffer.of(7, 8));
});

it.each<[string, (stream: ServerHttp2Stream) => void]>([
  ['truncated', (stream) => stream.end(REPLY.subarray(0, -1))],
  ['reset', (stream) => stream.write(REPLY, () => stream.destroy(new Error('reset')))],
])('rejects a call whose reply is %s', async (_, answer) => {
  await expect((await http2Server(answer)).call('/t/any', REPLY)).rejects.toThrow('/t/any failed');
});

it('rejects open and later calls once the server has ended the connection', async () => {
  const connection = await http2Server((stream) => stream.session!.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM));
  await expect(connection.call('/t/any', REPLY)).rejects.toThrow('GOAWAY 11');
  await expect(connection.call('/t/any', REPLY)).rejects.toThrow('GOAWAY 11');
});

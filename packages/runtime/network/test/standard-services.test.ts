import { once } from 'node:events';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { Client, credentials, Metadata, status, type StatusObject } from '@grpc/grpc-js';
import { afterEach, describe, expect, it } from 'vitest';
import { AnswersSchema } from '../src/generated/client_pb.ts';
import {
  HealthCheckRequestSchema,
  HealthCheckResponseSchema,
  HealthCheckResponse_ServingStatus as Serving,
} from '../src/generated/health_pb.ts';
import { ServerReflectionRequestSchema, ServerReflectionResponseSchema } from '../src/generated/reflection_pb.ts';
import type { ClientService } from '../src/index.ts';
import { encodeRequest } from '../src/rpc/codec.ts';
import { CLIENT_METHOD } from '../src/rpc/messages.ts';
import { closeAll, FakeNode, serve } from './clients.ts';
import { eventually } from './members.ts';

const channels: Client[] = [];
afterEach(async () => {
  for (const channel of channels.splice(0)) channel.close();
  await closeAll();
});

/** Sends messages and half-closes, as a generic gRPC client does. */
function send({ address }: ClientService, path: string, messages: readonly Uint8Array[], token?: string) {
  const channel = new Client(address, credentials.createInsecure());
  channels.push(channel);
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
  const same = (bytes: Buffer): Buffer => bytes;
  const call = channel.makeBidiStreamRequest(path, same, same, metadata);
  const received: Buffer[] = [];
  call.on('data', (message: Buffer) => received.push(message)).on('error', () => {});
  const code = new Promise<status>((resolve) => call.once('status', (ended: StatusObject) => resolve(ended.code)));
  for (const message of messages) call.write(Buffer.from(message));
  call.end();
  return { call, received, code };
}

const open = (node: FakeNode): Promise<ClientService> => serve(node, { insecure: true });

describe('a client that half-closes its stream', () => {
  const answersIn = (frames: readonly Buffer[]) => frames.flatMap((frame) => fromBinary(AnswersSchema, frame).answers);
  const write = (id: number): Uint8Array => encodeRequest(id, { case: 'propose', value: { key: 'k' } });

  it('gets the answer to a write that commits later', async () => {
    const node = new FakeNode();
    node.gate = () => new Promise((resolve) => setTimeout(resolve, 50));
    const { received, code } = send(await open(node), CLIENT_METHOD, [write(1)], 'write-token');
    expect(await code).toBe(status.OK);
    expect(answersIn(received)).toMatchObject([{ id: 1, outcome: { case: 'committed' } }]);
  });

  it.each([
    ['write-token', 'committed'],
    ['read-token', 'rejected'],
  ])('gets every answer to a batch that takes several turns, with %s', async (token, outcome) => {
    const batch = Buffer.concat(Array.from({ length: 2500 }, (_, id) => write(id)));
    const { call, received } = send(await open(new FakeNode()), CLIENT_METHOD, [batch], token);
    await once(call, 'end');
    expect(answersIn(received).filter((answer) => answer.outcome.case === outcome)).toHaveLength(2500);
  });

  it('has its call ended if it sent no request', async () => {
    expect(await send(await open(new FakeNode()), CLIENT_METHOD, [], 'read-token').code).toBe(status.OK);
  });

  it('keeps its watch until it cancels the call', async () => {
    const node = new FakeNode();
    const watch = encodeRequest(1, { case: 'watch', value: {} });
    const { call, received } = send(await open(node), CLIENT_METHOD, [watch], 'read-token');
    await eventually(() => expect(node.watching).toBe(1));
    await node.propose({ key: 'later', value: Uint8Array.of(1) });
    await eventually(() => expect(answersIn(received)).toMatchObject([{ outcome: { case: 'news' } }]));
    call.cancel();
    await eventually(() => expect(node.watching).toBe(0));
  });
});

describe('the health service', () => {
  class ProbedNode extends FakeNode {
    ready = true;
    isReady = (): boolean => this.ready;
  }
  const request = (service: string) =>
    toBinary(HealthCheckRequestSchema, create(HealthCheckRequestSchema, { service }));
  const ask = (service: ClientService, method: string, ...messages: Uint8Array[]) =>
    send(service, `/grpc.health.v1.Health/${method}`, messages);
  const statusesIn = (messages: readonly Buffer[]) =>
    messages.map((message) => fromBinary(HealthCheckResponseSchema, message).status);

  it.each(['', 'hypersync.client.v1.Clients'])('reports readiness for "%s" without credentials', async (name) => {
    const node = new ProbedNode();
    const service = await open(node);
    for (const expected of [Serving.SERVING, Serving.NOT_SERVING]) {
      const { received, code } = ask(service, 'Check', request(name));
      expect([await code, statusesIn(received)]).toEqual([status.OK, [expected]]);
      node.ready = false;
    }
  });

  it('rejects unknown services and malformed requests', async () => {
    const service = await open(new ProbedNode());
    expect(await ask(service, 'Check', request('other')).code).toBe(status.NOT_FOUND);
    expect(await ask(service, 'Check', Uint8Array.of(0xff)).code).toBe(status.INVALID_ARGUMENT);
    expect(await ask(service, 'Check').code).toBe(status.INVALID_ARGUMENT);
    const { received } = ask(service, 'Watch', request('other'));
    await eventually(() => expect(statusesIn(received)).toEqual([Serving.SERVICE_UNKNOWN]));
  });

  it('closes the connection instead of buffering a large request', async () => {
    const { code } = ask(await open(new ProbedNode()), 'Check', request('x'.repeat(500_000)));
    expect([status.UNAVAILABLE, status.CANCELLED, status.INTERNAL]).toContain(await code);
  });

  it('limits the size of a request on an authenticated connection too', async () => {
    const node = new ProbedNode();
    const service = await open(node);
    // The channels to one address share a connection.
    send(service, CLIENT_METHOD, [encodeRequest(1, { case: 'watch', value: {} })], 'read-token');
    await eventually(() => expect(node.watching).toBe(1));
    ask(service, 'Check', request('x'.repeat(500_000)));
    await eventually(() => expect(node.watching).toBe(0));
  });

  it('streams each change of readiness, and the shutdown', async () => {
    const node = new ProbedNode();
    node.ready = false;
    const service = await open(node);
    const { received, code } = ask(service, 'Watch', request(''));
    await eventually(() => expect(received).toHaveLength(1));
    node.ready = true;
    await eventually(() => expect(received).toHaveLength(2));
    await service.close();
    await code;
    expect(statusesIn(received)).toEqual([Serving.NOT_SERVING, Serving.SERVING, Serving.NOT_SERVING]);
  });
});

describe.each(['v1', 'v1alpha'])('reflection %s', (version) => {
  const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
  const request = (kind: 'listServices' | 'fileContainingSymbol' | 'fileByFilename', value: string): Uint8Array =>
    toBinary(
      ServerReflectionRequestSchema,
      create(ServerReflectionRequestSchema, { messageRequest: { case: kind, value } }),
    );

  it('lists the services and returns the file of a symbol', async () => {
    const requests = [
      request('listServices', ''),
      request('fileContainingSymbol', 'hypersync.client.v1.Clients.Talk'),
      request('fileByFilename', 'grpc/health/v1/health.proto'),
      request('fileContainingSymbol', 'hypersync.client.v1.Missing'),
    ];
    const { call, received } = send(await open(new FakeNode()), path, requests, 'read-token');
    await once(call, 'end');
    const summaries = received.map((message) => {
      const { messageResponse: response } = fromBinary(ServerReflectionResponseSchema, message);
      if (response.case === 'listServicesResponse') return response.value.service.map(({ name }) => name);
      if (response.case === 'errorResponse') return response.value.errorCode;
      if (response.case !== 'fileDescriptorResponse') return response.case;
      return fromBinary(FileDescriptorProtoSchema, response.value.fileDescriptorProto[0]!).package;
    });
    expect(summaries).toEqual([
      ['hypersync.client.v1.Clients', 'grpc.health.v1.Health', 'grpc.reflection.v1.ServerReflection'],
      'hypersync.client.v1',
      'grpc.health.v1',
      status.NOT_FOUND,
    ]);
  });

  it('requires credentials and well-formed requests', async () => {
    const service = await open(new FakeNode());
    expect(await send(service, path, [request('listServices', '')]).code).toBe(status.UNAUTHENTICATED);
    expect(await send(service, path, [Uint8Array.of(0xff)], 'read-token').code).toBe(status.INVALID_ARGUMENT);
  });
});

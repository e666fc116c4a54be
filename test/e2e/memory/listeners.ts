/** @file A client for each listener of a node. None of them retries, and each is as cheap as possible. */
import type { IncomingMessage } from 'node:http';
import { connect, type ClientHttp2Session, type ClientHttp2Stream, type IncomingHttpHeaders } from 'node:http2';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import { createSecureContext, type SecureContext } from 'node:tls';
import { toUtf8 } from '@hypersync/base';
import { prefixRange } from '@hypersync/kv-model';
import { connectClient, type Credentials } from '@hypersync/network';
import * as etcd from '../../../packages/runtime/etcd-api/src/generated/rpc_pb.ts';
import { encode } from '../../../packages/runtime/etcd-api/src/methods.ts';
import { encodeRequest, type Ask } from '../../../packages/runtime/network/src/rpc/codec.ts';
import { CLIENT_METHOD } from '../../../packages/runtime/network/src/rpc/messages.ts';
import { executeAsk, watchKeysAsk } from '../../../packages/runtime/network/src/rpc/store-requests.ts';

export type Addresses = Readonly<Record<'api' | 'client' | 'etcd', string>>;

export interface Target extends Addresses {
  readonly credentials: Credentials;
}

export interface ListenerClient extends Disposable {
  readonly name: string;
  /** Whether its concurrent calls share one connection. */
  readonly isMultiplexed: boolean;
  put(key: string, bytes: number, previous?: boolean): Promise<unknown>;
  list(prefix: string): Promise<unknown>;
  /** Opens connections that watch and list a prefix, as many times as one can up to `times`, and never read. */
  neglect(prefix: string, times: number): void;
}

/** Go's client grows its window to this size. */
const LARGE_WINDOW = 16 * 2 ** 20;

const ignore = (): void => {};
const base64 = (bytes: Uint8Array = new Uint8Array()): string => Buffer.from(bytes).toString('base64');

const values = new Map<number, Buffer>();

/** Returns a value that is also text, and base64 if its size is a multiple of four. */
function valueOf(bytes: number): Buffer {
  if (!values.has(bytes)) values.set(bytes, Buffer.alloc(bytes, 'x'));
  return values.get(bytes)!;
}

function contextOf({ credentials: { ca, certificate: cert, key } }: Target): SecureContext {
  return createSecureContext({ ca, cert, key });
}

class Grpc implements Disposable {
  readonly #address: string;
  readonly #secureContext: SecureContext;
  readonly #sessions: ClientHttp2Session[] = [];

  constructor(address: string, target: Target) {
    this.#address = address;
    this.#secureContext = contextOf(target);
  }

  connect(window = 65_535): ClientHttp2Session {
    const session = connect(`https://${this.#address}`, {
      secureContext: this.#secureContext,
      maxSessionMemory: 4000,
      settings: { initialWindowSize: window },
    });
    session.once('connect', () => {
      if (!session.destroyed) session.setLocalWindowSize(window);
    });
    this.#sessions.push(session.on('error', ignore));
    return session;
  }

  [Symbol.dispose](): void {
    for (const session of this.#sessions) session.destroy();
  }
}

function startCall(session: ClientHttp2Session, path: string, messages: readonly Uint8Array[]): ClientHttp2Stream {
  const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  const frames = messages.flatMap((message) => {
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    return [prefix, message];
  });
  stream.on('error', ignore).write(Buffer.concat(frames));
  return stream;
}

function nativeClient(target: Target): ListenerClient {
  const connection = connectClient({ addresses: [target.client], credentials: target.credentials });
  const raw = new Grpc(target.client, target);
  return {
    name: 'client port',
    isMultiplexed: true,
    put: (key, bytes, previous) =>
      connection.execute({ type: 'put', key: toUtf8(key), value: valueOf(bytes), previous }),
    list: (prefix) => connection.execute({ type: 'range', ...prefixRange(toUtf8(prefix)) }),
    neglect(prefix, times) {
      const range = prefixRange(toUtf8(prefix));
      const askOf = (i: number): Ask =>
        i % 2 === 0 ? watchKeysAsk(range) : executeAsk({ type: 'range', ...range }, {});
      const requests = Array.from({ length: 2 * times }, (_, i) => encodeRequest(i + 1, askOf(i)));
      startCall(raw.connect(), CLIENT_METHOD, [Buffer.concat(requests)]);
    },
    [Symbol.dispose]() {
      connection.close();
      raw[Symbol.dispose]();
    },
  };
}

function etcdRange(prefix: string): { key: Uint8Array; rangeEnd: Uint8Array } {
  const { key, end } = prefixRange(toUtf8(prefix));
  return { key, rangeEnd: end! };
}

function etcdClient(target: Target): ListenerClient {
  const grpc = new Grpc(target.etcd, target);
  let session = grpc.connect(LARGE_WINDOW);
  const call = (method: string, message: Uint8Array): Promise<void> =>
    new Promise((resolve, reject) => {
      if (session.destroyed || session.closed) session = grpc.connect(LARGE_WINDOW);
      const onStatus = ({ 'grpc-status': code, 'grpc-message': reason }: IncomingHttpHeaders): void => {
        if (code === '0') resolve();
        else if (code !== undefined) reject(new Error(decodeURI(String(reason))));
      };
      const stream = startCall(session, `/etcdserverpb.KV/${method}`, [message]).end().resume();
      stream.on('response', onStatus).on('trailers', onStatus);
      stream.on('close', () => reject('ECONNRESET'));
    });
  return {
    name: 'etcd gRPC',
    isMultiplexed: true,
    put: (key, bytes, prevKv = false) =>
      call('Put', encode(etcd.PutRequestSchema, { key: toUtf8(key), value: valueOf(bytes), prevKv })),
    list: (prefix) => call('Range', encode(etcd.RangeRequestSchema, etcdRange(prefix))),
    neglect(prefix, times) {
      const [unread, value] = [grpc.connect(), etcdRange(prefix)];
      const watch = encode(etcd.WatchRequestSchema, { requestUnion: { case: 'createRequest', value } });
      startCall(unread, '/etcdserverpb.Watch/Watch', Array<Uint8Array>(times).fill(watch));
      for (let i = 0; i < times; i++)
        startCall(unread, '/etcdserverpb.KV/Range', [encode(etcd.RangeRequestSchema, value)]).end();
    },
    [Symbol.dispose]: () => grpc[Symbol.dispose](),
  };
}

/** The method, the path and the parts of the body. */
type HttpCall = readonly [string, string, ...(string | Buffer)[]];

interface HttpCalls {
  put(key: string, bytes: number, previous: boolean): HttpCall;
  list(prefix: string): HttpCall;
  streams(prefix: string): readonly HttpCall[];
}

function httpClient(name: string, address: string, target: Target, calls: HttpCalls): ListenerClient {
  const agent = new Agent({ keepAlive: true, secureContext: contextOf(target) });
  let sent = 0;
  const send = ([method, path, ...body]: HttpCall): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const outgoing = request(`https://${address}${path}`, { agent, method }, resolve).on('error', reject);
      outgoing.setHeader('content-type', 'application/json');
      const isChunked = ++sent % 8 === 0;
      if (!isChunked)
        outgoing.setHeader(
          'content-length',
          body.reduce((sum, { length }) => sum + length, 0),
        );
      for (const part of body) outgoing.write(part);
      outgoing.end();
    });
  const call = async (what: HttpCall): Promise<void> => {
    const response = await send(what);
    if (response.statusCode !== 200) throw new Error(await text(response));
    await finished(response.resume());
  };
  return {
    name,
    isMultiplexed: false,
    put: (key, bytes, previous = false) => call(calls.put(key, bytes, previous)),
    list: (prefix) => call(calls.list(prefix)),
    neglect(prefix) {
      for (const each of [calls.list(prefix), ...calls.streams(prefix)]) send(each).catch(ignore);
    },
    [Symbol.dispose]: () => agent.destroy(),
  };
}

const REST: HttpCalls = {
  put: (key, bytes, previous) => [
    'PUT',
    `/v1/values/${key}`,
    `{"previous":${previous},"value":"`,
    valueOf(bytes),
    '"}',
  ],
  list: (prefix) => ['GET', `/v1/values?prefix=${prefix}`],
  streams: (prefix) => [
    ['GET', `/v1/watch?prefix=${prefix}`],
    ['GET', '/v1/snapshot'],
  ],
};

function jsonRange(prefix: string): string {
  const { key, rangeEnd } = etcdRange(prefix);
  return JSON.stringify({ key: base64(key), range_end: base64(rangeEnd) });
}

const ETCD_JSON: HttpCalls = {
  put(key, bytes, previous) {
    const head = `{"key":"${base64(toUtf8(key))}","prev_kv":${previous},"value":"`;
    return ['POST', '/v3/kv/put', head, valueOf(4 * Math.floor(bytes / 3)), '"}'];
  },
  list: (prefix) => ['POST', '/v3/kv/range', jsonRange(prefix)],
  streams: (prefix) => [['POST', '/v3/watch', `{"create_request":${jsonRange(prefix)}}`]],
};

export function clientsOf(target: Target): ListenerClient[] {
  return [
    nativeClient(target),
    etcdClient(target),
    httpClient('REST', target.api, target, REST),
    httpClient('etcd JSON', target.etcd, target, ETCD_JSON),
  ];
}

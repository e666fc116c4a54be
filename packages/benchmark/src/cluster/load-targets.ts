/**
 * @file The clients of the load generator. `hypersync` uses our client protocol. `etcd` uses the v3 API over plain
 * HTTP/2, one stream per request, which costs less than a gRPC library. `bare` sends raw bytes to `bare-replica.ts`.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { connect as connectHttp2, type ClientHttp2Session } from 'node:http2';
import { dialBare } from './bare-streams.ts';
import { clientOf } from './contestants.ts';

const VALUE = Buffer.alloc(256, 'v');

export interface Target {
  readonly write: (key: string, value?: Buffer) => Promise<unknown>;
  /** Writes the keys in one transaction. */
  readonly writeAll: (keys: readonly string[], value: Buffer) => Promise<unknown>;
  readonly read: (key: string) => Promise<unknown>;
}

function ours(addresses: readonly string[], folder: string): Target {
  const client = clientOf(addresses, folder);
  return {
    write: (key, value = VALUE) => client.propose(key, value),
    writeAll(keys, value) {
      const success = keys.map((key) => ({ type: 'put', key: Buffer.from(key), value }) as const);
      return client.execute({ type: 'txn', compare: [], success, failure: [] });
    },
    read: (key) => client.read(key),
  };
}

function etcd([address = '']: readonly string[]): Target {
  const session = connectHttp2(`http://${address}`);
  const put = (key: string, value: Buffer): Buffer => Buffer.concat([field(1, Buffer.from(key)), field(2, value)]);
  return {
    write: (key, value = VALUE) => call(session, 'Put', put(key, value)),
    writeAll: (keys, value) =>
      call(session, 'Txn', Buffer.concat(keys.map((key) => field(2, field(2, put(key, value)))))),
    read: (key) => call(session, 'Range', field(1, Buffer.from(key))),
  };
}

/** Encodes a protobuf field of fewer than 16,384 bytes. */
const field = (number: number, bytes: Buffer): Buffer =>
  Buffer.concat([Buffer.of((number << 3) | 2, (bytes.length & 127) | 128, bytes.length >> 7), bytes]);

/** Downloads a snapshot of etcd and discards it. */
export async function backUpEtcd(address: string): Promise<void> {
  const session = connectHttp2(`http://${address}`, { settings: { initialWindowSize: 16 << 20 } });
  await call(session, 'Snapshot', Buffer.alloc(0), 'Maintenance').finally(() => session.close());
}

function bare([address = '']: readonly string[], way: string): Target {
  const stream = dialBare(way, Number(address.split(':')[1]));
  const waiting: (() => void)[] = [];
  let unsent = 0;
  stream.on('data', ({ length }: Buffer) => waiting.splice(0, length).forEach((resolve) => resolve()));
  const send = (): void => {
    stream.write(Buffer.alloc(unsent * VALUE.length, 'v'));
    unsent = 0;
  };
  const write = (): Promise<void> => {
    if (unsent++ === 0) process.nextTick(send);
    return new Promise((resolve) => waiting.push(resolve));
  };
  const unsupported = (): Promise<never> => Promise.reject(new Error('bare replicas keep no state'));
  return { write, writeAll: unsupported, read: unsupported };
}

/** A request in a gRPC frame. */
function call(session: ClientHttp2Session, method: string, message: Buffer, service = 'KV'): Promise<void> {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  return new Promise((resolve, reject) => {
    const stream = session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${service}/${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    const end = (headers: IncomingHttpHeaders): void => {
      if (headers['grpc-status'] === '0') resolve();
      else if (headers['grpc-status'] !== undefined) reject(new Error(String(headers['grpc-message'])));
    };
    // An error arrives in the headers, without trailers.
    stream.on('response', end).on('trailers', end);
    stream
      .on('error', reject)
      .resume()
      .end(Buffer.concat([head, message]));
  });
}

export const TARGETS = { hypersync: ours, etcd, bare };

/**
 * @file The clients of the load generator. `hypersync` uses our client library, and `etcd` uses the etcd v3 API of
 * either system.
 */
import { once } from 'node:events';
import { connect as connectHttp2, type IncomingHttpHeaders } from 'node:http2';
import type { Inspected } from './client-process.ts';
import { clientOf, credentialsIn } from './contestants.ts';
import { putRequest, rangeRequest, rangeResponse, txnRequest } from './etcd-messages.ts';
import { GrpcConnection } from './grpc-client.ts';

/** One connection of the load generator, with the same operations for either protocol. */
export interface Target {
  readonly write: (key: string, value: Buffer) => Promise<unknown>;
  readonly put: Target['write'];
  /** Writes the keys in one transaction. */
  readonly writeAll: (keys: readonly string[], value: Buffer) => Promise<unknown>;
  readonly read: (key: string) => Promise<Uint8Array | undefined>;
  readonly inspect: (key: string) => Promise<Inspected>;
  readonly close: () => void;
}

function ours(addresses: readonly string[], folder: string | null): Target {
  const client = clientOf(addresses, folder!);
  return {
    write: (key, value) => client.propose(key, value),
    put: (key, value) => client.kv.put(key, value),
    writeAll(keys, value) {
      const success = keys.map((key) => ({ type: 'put', key: Buffer.from(key), value }) as const);
      return client.execute({ type: 'txn', compare: [], success, failure: [] });
    },
    read: async (key) => (await client.read(key)).value?.bytes,
    async inspect(key) {
      const { revision, entries } = await client.execute({ type: 'range', key: Buffer.from(key) });
      return { revision, value: entries[0]?.value };
    },
    close: () => void client.close(),
  };
}

/** Connects to the etcd API, with mutual TLS if there is a directory with credentials. */
export function etcdConnection(address: string, folder: string | null): GrpcConnection {
  const credentials = folder === null ? null : credentialsIn(folder);
  return new GrpcConnection(address, credentials && { ...credentials, cert: credentials.certificate });
}

function etcd([address = '']: readonly string[], folder: string | null): Target {
  const connection = etcdConnection(address, folder);
  const range = (key: string): Promise<Buffer> => connection.call('/etcdserverpb.KV/Range', rangeRequest(key));
  const put: Target['put'] = (key, value) => connection.call('/etcdserverpb.KV/Put', putRequest(key, value));
  return {
    write: put,
    put,
    writeAll: (keys, value) => connection.call('/etcdserverpb.KV/Txn', txnRequest(keys, value)),
    read: async (key) => rangeResponse(await range(key)).value,
    inspect: async (key) => rangeResponse(await range(key)),
    close: () => connection.close(),
  };
}

/** Downloads a snapshot of etcd and discards it. */
export async function backUpEtcd(address: string): Promise<void> {
  const session = connectHttp2(`http://${address}`, { settings: { initialWindowSize: 16 << 20 } });
  const path = '/etcdserverpb.Maintenance/Snapshot';
  const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  let status: IncomingHttpHeaders = {};
  // An error arrives in the headers, without trailers.
  for (const event of ['response', 'trailers']) stream.on(event, (headers: IncomingHttpHeaders) => (status = headers));
  await once(stream.resume().end(Buffer.alloc(5)), 'close').finally(() => session.close());
  if (status['grpc-status'] !== '0') throw new Error(String(status['grpc-message']));
}

/** The functions that open a connection, by protocol. */
export const TARGETS = { hypersync: ours, etcd };

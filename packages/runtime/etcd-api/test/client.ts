import { fromBinary, type DescMessage, type MessageInitShape, type MessageShape } from '@bufbuild/protobuf';
import { Client, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import { expect } from 'vitest';
import * as etcd from '../src/generated/rpc_pb.ts';
import { encode } from '../src/methods.ts';

export const bytes = (text: string): Uint8Array => Buffer.from(text);
export const text = (value: Uint8Array | undefined): string => Buffer.from(value ?? []).toString();

/** The keys that start with `name/`. */
export const under = (name: string) => ({ key: bytes(`${name}/`), rangeEnd: bytes(`${name}0`) });

/** Returns a channel with TLS, and with a client certificate if one is given. All arguments are PEM texts. */
export function tlsChannel(pem: { readonly ca: string; readonly certificate?: string; readonly key?: string }) {
  const buffer = (part: string | undefined) => (part === undefined ? null : Buffer.from(part));
  return credentials.createSsl(buffer(pem.ca), buffer(pem.key), buffer(pem.certificate));
}

/** A minimal client of the etcd API. */
export class TestClient implements Disposable {
  readonly #client: Client;
  readonly #metadata: Metadata;

  constructor(address: string, metadata: Record<string, string> = {}, channel = credentials.createInsecure()) {
    const options = { 'grpc.max_receive_message_length': -1, 'grpc.enable_http_proxy': 0 };
    // Node.js refuses an IP address as the TLS server name. With a final dot, it still checks the address.
    const name = { 'grpc.ssl_target_name_override': address.replace(/:\d+$/, '.') };
    this.#client = new Client(address, channel, { ...options, ...(/^[\d.]+:/.test(address) && name) });
    this.#metadata = Metadata.fromHttp2Headers(metadata);
  }

  method<Request extends DescMessage, Response extends DescMessage>(
    path: string,
    request: Request,
    response: Response,
  ) {
    return (message: MessageInitShape<Request>, signal?: AbortSignal) =>
      new Promise<MessageShape<Response>>((resolve, reject) => {
        const call = this.#client.makeUnaryRequest(
          path,
          ...codec(request, response),
          message,
          this.#metadata,
          (error, reply) => (error === null ? resolve(reply!) : reject(error)),
        );
        signal?.addEventListener('abort', () => call.cancel());
      });
  }

  stream<Request extends DescMessage, Response extends DescMessage>(
    path: string,
    request: Request,
    response: Response,
  ) {
    const call = this.#client.makeBidiStreamRequest(path, ...codec(request, response), this.#metadata);
    const received: MessageShape<Response>[] = [];
    call.on('data', (message: MessageShape<Response>) => received.push(message));
    return { call, received, failure: new Promise<ServiceError>((resolve) => call.on('error', resolve)) };
  }

  readonly range = this.method('/etcdserverpb.KV/Range', etcd.RangeRequestSchema, etcd.RangeResponseSchema);
  readonly put = this.method('/etcdserverpb.KV/Put', etcd.PutRequestSchema, etcd.PutResponseSchema);
  readonly txn = this.method('/etcdserverpb.KV/Txn', etcd.TxnRequestSchema, etcd.TxnResponseSchema);
  readonly compact = this.method('/etcdserverpb.KV/Compact', etcd.CompactionRequestSchema, etcd.HeaderResponseSchema);
  readonly grant = this.method(
    '/etcdserverpb.Lease/LeaseGrant',
    etcd.LeaseGrantRequestSchema,
    etcd.LeaseResponseSchema,
  );
  readonly lock = this.method('/v3lockpb.Lock/Lock', etcd.LockRequestSchema, etcd.LockResponseSchema);
  readonly unlock = this.method('/v3lockpb.Lock/Unlock', etcd.UnlockRequestSchema, etcd.HeaderResponseSchema);
  readonly status = this.method('/etcdserverpb.Maintenance/Status', etcd.EmptyRequestSchema, etcd.StatusResponseSchema);

  /** Opens a stream, and waits until the server has answered the creation of these watches. */
  async watch(...requests: MessageInitShape<typeof etcd.WatchCreateRequestSchema>[]) {
    const stream = this.stream('/etcdserverpb.Watch/Watch', etcd.WatchRequestSchema, etcd.WatchResponseSchema);
    for (const value of requests) stream.call.write({ requestUnion: { case: 'createRequest', value } });
    await expect.poll(() => stream.received.filter(({ created }) => created).length).toBe(requests.length);
    return { ...stream, keys: () => stream.received.flatMap(({ events }) => events.map(({ kv }) => text(kv?.key))) };
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }
}

function codec<Request extends DescMessage, Response extends DescMessage>(request: Request, response: Response) {
  return [
    (message: MessageInitShape<Request>) => Buffer.from(encode(request, message)),
    (frame: Buffer) => fromBinary(response, frame),
  ] as const;
}

/**
 * @file A client that sends etcd's messages as they are given, with no retries or defaults. It uses the .proto files of
 * the npm package etcd3, so it shares no definitions with the server under test.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { etcdClientHome } from '../tools.ts';
import type { TlsFiles } from './servers.ts';

/** A message with snake_case fields. Bytes are Latin-1 strings, and 64-bit integers in replies are decimal strings. */
// oxlint-disable-next-line typescript/no-explicit-any
export type Message = Record<string, any>;

const BYTES_FIELDS = new Set(['key', 'range_end', 'value', 'name']);
/** These differ between any two clusters. */
const IGNORED_FIELDS = new Set(['cluster_id', 'member_id', 'raft_term']);

function toWire(value: unknown, field = ''): unknown {
  if (typeof value === 'string' && BYTES_FIELDS.has(field)) return Buffer.from(value, 'latin1');
  if (Array.isArray(value)) return value.map((item) => toWire(item));
  if (typeof value !== 'object' || value === null) return value;
  // Go's encoder omits an empty `range_end`. This one would not, and etcd then reads it as having no upper bound.
  const fields = Object.entries(value).filter(([name, item]) => name !== 'range_end' || item !== '');
  return Object.fromEntries(fields.map(([name, item]) => [name, toWire(item, name)]));
}

function fromWire(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return value.toString('latin1');
  if (Array.isArray(value)) return value.map(fromWire);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).filter(([name]) => !IGNORED_FIELDS.has(name));
  return Object.fromEntries(fields.map(([name, item]) => [name, fromWire(item)]));
}

export interface RawStream {
  /** The replies so far. A failure of the call is the last one. */
  readonly replies: readonly Message[];
  send(request: Message): void;
  /** Tells the server that no more requests follow. */
  end(): void;
  cancel(): void;
}

const failureOf = ({ code, details }: Message): Message => ({ failure: { code, details } });

export class RawClient {
  readonly #stubs: Message = {};

  constructor(address: string, tls?: TlsFiles) {
    const modules = join(etcdClientHome(), 'node_modules');
    const load = createRequire(join(modules, 'etcd3/package.json'));
    const grpc = load(join(modules, '@grpc/grpc-js'));
    const includeDirs = [import.meta.dirname, join(modules, 'etcd3/proto')];
    const options = { includeDirs, keepCase: true, longs: String, enums: String, defaults: true };
    const definition = load(join(modules, '@grpc/proto-loader')).loadSync(['lock.proto', 'election.proto'], options);
    const credentials =
      tls === undefined
        ? grpc.credentials.createInsecure()
        : grpc.credentials.createSsl(...[tls.ca, tls.key, tls.cert].map((path) => readFileSync(path)));
    const { etcdserverpb, v3lockpb, v3electionpb } = grpc.loadPackageDefinition(definition);
    const services = { ...etcdserverpb, ...v3lockpb, ...v3electionpb };
    // Node.js refuses an IP address as the TLS server name. With a final dot, it still checks the address.
    const channel = { 'grpc.enable_http_proxy': 0, 'grpc.ssl_target_name_override': address.replace(/:\d+$/, '.') };
    for (const name of ['KV', 'Watch', 'Lease', 'Lock', 'Election'])
      this.#stubs[name] = new services[name](address, credentials, channel);
  }

  /** Calls a method such as `KV.Range`. A failure resolves too, to its gRPC code and message. */
  call(method: string, request: Message): Promise<Message> {
    const [service = '', name = ''] = method.split('.');
    return new Promise((resolve) => {
      this.#stubs[service][name](toWire(request), (error: Message | null, reply: unknown) =>
        resolve(error === null ? (fromWire(reply) as Message) : failureOf(error)),
      );
    });
  }

  open(method: string): RawStream {
    const [service = '', name = ''] = method.split('.');
    const stream: Duplex & { cancel(): void } = this.#stubs[service][name]();
    const replies: Message[] = [];
    stream.on('data', (reply) => replies.push(fromWire(reply) as Message));
    stream.on('error', (error) => replies.push(failureOf(error)));
    return {
      replies,
      send: (request) => void stream.write(toWire(request)),
      end: () => void stream.end(),
      cancel: () => stream.cancel(),
    };
  }

  close(): void {
    for (const stub of Object.values(this.#stubs)) stub.close();
  }
}

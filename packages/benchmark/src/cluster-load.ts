/**
 * @file A client as a process. `cluster-load.ts <kind> <addresses> <folder> write|read <depth> <ms>` keeps so many requests of 256 bytes in
 * flight and prints their rate and delays as JSON; `... failover <pid>` kills that process and prints how long the next write takes.
 * `hypersync` speaks our client protocol; `etcd` the v3 API by plain HTTP/2, one stream a request, which is less work for this process
 * than a gRPC library's. `bare` sends the bytes alone, to `bare-replica.ts`. Reads are linearizable.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { connect as connectHttp2, type ClientHttp2Session } from 'node:http2';
import { createConnection } from 'node:net';
import { clientOf, type Contestant } from './contestants.ts';

const VALUE = Buffer.alloc(256, 'v');
const WARM_UP_MS = 1000;
const ASK_MS = 50;

interface Target {
  readonly write: (key: string) => Promise<unknown>;
  readonly read: (key: string) => Promise<unknown>;
}

function ours(addresses: readonly string[], folder: string): Target {
  const client = clientOf(addresses, folder);
  return { write: (key) => client.propose(key, VALUE), read: (key) => client.read(key) };
}

function etcd([address = '']: readonly string[]): Target {
  const session = connectHttp2(`http://${address}`);
  const field = (number: number, bytes: Buffer): Buffer =>
    Buffer.concat([Buffer.of((number << 3) | 2, (bytes.length & 127) | 128, bytes.length >> 7), bytes]);
  return {
    write: (key) => call(session, 'Put', Buffer.concat([field(1, Buffer.from(key)), field(2, VALUE)])),
    read: (key) => call(session, 'Range', field(1, Buffer.from(key))),
  };
}

function bare([address = '']: readonly string[]): Target {
  const socket = createConnection({ host: '127.0.0.1', port: Number(address.split(':')[1]), noDelay: true });
  const waiting: (() => void)[] = [];
  socket.on('data', ({ length }) => waiting.splice(0, length).forEach((resolve) => resolve()));
  const write = (): Promise<void> => {
    socket.cork();
    socket.write(VALUE);
    process.nextTick(() => socket.uncork());
    return new Promise((resolve) => waiting.push(resolve));
  };
  return { write, read: () => Promise.reject(new Error('bare replicas keep no state')) };
}

/** A request in a gRPC frame. */
function call(session: ClientHttp2Session, method: string, message: Buffer): Promise<void> {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  return new Promise((resolve, reject) => {
    const stream = session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.KV/${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    const end = (headers: IncomingHttpHeaders): void => {
      if (headers['grpc-status'] === '0') resolve();
      else if (headers['grpc-status'] !== undefined) reject(new Error(String(headers['grpc-message'])));
    };
    // a refusal comes with the headers, and nothing after them
    stream.on('response', end).on('trailers', end);
    stream
      .on('error', reject)
      .resume()
      .end(Buffer.concat([head, message]));
  });
}

async function measure(request: Target['write'], depth: number, ms: number): Promise<object> {
  const delays: number[] = [];
  let requests = 0;
  const start = performance.now() + WARM_UP_MS;
  const end = start + ms;
  const work = Array.from({ length: depth }, async (_, writer) => {
    for (let now = performance.now(); now < end; requests++) {
      const called = now;
      await request(`key-${writer}`);
      now = performance.now();
      if (called >= start && now < end) delays.push(now - called);
    }
  });
  await Promise.all(work);
  delays.sort((a, b) => a - b);
  const at = (share: number): number => delays[Math.floor(delays.length * share)] ?? Number.NaN;
  return { rate: (1000 * delays.length) / ms, p50: at(0.5), p99: at(0.99), requests };
}

/** Asks again and again: a server may keep a request until it gives up, and take one that comes later at once. */
async function failover({ write }: Target, pid: number): Promise<object> {
  await write('key');
  process.kill(pid, 'SIGKILL');
  const start = performance.now();
  await new Promise<void>((resolve) => {
    const ask = (): void =>
      void write('key').then(
        () => resolve(),
        () => {},
      );
    setInterval(ask, ASK_MS);
    ask();
  });
  return { ms: performance.now() - start };
}

const [kind, addresses = '', folder = '', action = 'write', first = '1', ms = '1000'] = process.argv.slice(2);
const target = { hypersync: ours, etcd, bare }[kind as Contestant['kind']](addresses.split(','), folder);
const result =
  action === 'failover'
    ? await failover(target, Number(first))
    : await measure(action === 'read' ? target.read : target.write, Number(first), Number(ms));
process.stdout.write(JSON.stringify(result));
process.exit(0);

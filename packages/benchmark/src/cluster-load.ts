/**
 * @file A long-lived load generator, so that JIT warm-up is not measured. It is forked with the kind of cluster and
 * runs one `Order` at a time. `hypersync` uses our client protocol. `etcd` uses the v3 API over plain HTTP/2, one
 * stream per request, which costs less than a gRPC library. `bare` sends raw bytes to `bare-replica.ts`.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { connect as connectHttp2, type ClientHttp2Session } from 'node:http2';
import { dialBare } from './bare-streams.ts';
import { clientOf, type Contestant, type Measured, type Order } from './contestants.ts';

const VALUE = Buffer.alloc(256, 'v');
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
    // An error arrives in the headers, without trailers.
    stream.on('response', end).on('trailers', end);
    stream
      .on('error', reject)
      .resume()
      .end(Buffer.concat([head, message]));
  });
}

/** Runs the load and waits for the last requests, so that they do not affect the next measurement. */
async function measure(request: Target['write'], depth: number, ms: number): Promise<Measured> {
  const delays: number[] = [];
  const start = performance.now();
  const work = Array.from({ length: depth }, async (_, writer) => {
    for (let called = start; called < start + ms;) {
      await request(`key-${writer}`);
      const now = performance.now();
      delays.push(now - called);
      called = now;
    }
  });
  await Promise.all(work);
  const [requests, seconds] = [delays.length, (performance.now() - start) / 1000];
  return { rate: requests / seconds, p99: Float64Array.from(delays).sort()[Math.floor(0.99 * requests)]!, requests };
}

/**
 * Kills the leader and times the next successful write. Keeps sending, because an early request may hang while a later
 * one succeeds.
 */
async function failover({ write }: Target, pid: number): Promise<number> {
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
  return performance.now() - start;
}

const connectTo = { hypersync: ours, etcd, bare }[process.argv[2] as Contestant['kind']];
const targets = new Map<string, Target>();

async function carryOut(order: Order, [addresses, folder]: ReturnType<Contestant['target']>): Promise<void> {
  const target = targets.get(addresses) ?? connectTo(addresses.split(','), folder);
  targets.set(addresses, target);
  const answer = await (order.action === 'failover'
    ? failover(target, order.pid)
    : measure(target[order.action], order.depth, order.ms));
  process.send!({ answer });
}

process.on('message', (message: Parameters<typeof carryOut>) => void carryOut(...message));
process.on('disconnect', () => process.exit());

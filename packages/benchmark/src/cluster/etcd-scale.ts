/** @file The memory of a node whose etcd API answers large ranges, and serves a change to many connections. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { megabytesOf } from '../lab.ts';
import type { BenchmarkRow } from '../result.ts';
import { credentialsIn, ours } from './contestants.ts';
import { installCheckout } from './installation.ts';
import { prefixRequest, putRequest, txnRequest, watchRequest } from './etcd-messages.ts';
import { stop } from './processes.ts';

const RANGE_BYTES = 500_000_000;
const VALUE_SIZES = [500_000, 1000];
const PARALLEL_RANGES = 4;
const CONNECTIONS = 10_000;
const CHANGE_BYTES = 100_000;
const CONNECTING_AT_ONCE = 100;
/**
 * A node derives its limit on a client's connections from its heap size. The default heap would allow fewer than half
 * of `CONNECTIONS`.
 */
const LARGE_HEAP = { NODE_OPTIONS: '--max-old-space-size=10240' };
const TARGET_MIB = 1024;
/** The fields of a range request that sort it by mod revision, descending. */
const NEWEST_FIRST = Buffer.of(5 << 3, 2, 6 << 3, 3);

interface Server {
  readonly pid: number;
  readonly connect: () => ClientHttp2Session;
}

export async function etcdScaleRows(): Promise<readonly BenchmarkRow[]> {
  const { root, folder } = await installCheckout();
  const rows: BenchmarkRow[] = [];
  for (const size of VALUE_SIZES)
    rows.push(...(await withNode(root, join(folder, `ranges-${size}`), (server) => rangeRows(server, size))));
  return [...rows, ...(await withNode(root, join(folder, 'watches'), watchRows, LARGE_HEAP))];
}

async function withNode<T>(
  root: string,
  folder: string,
  measure: (server: Server) => Promise<T>,
  environment?: NodeJS.ProcessEnv,
): Promise<T> {
  const cluster = await ours(root, folder, { members: ['n1'], servesEtcdApi: true, environment });
  const node = await cluster.start(0);
  const sessions: ClientHttp2Session[] = [];
  try {
    await cluster.leader();
    const { ca, certificate: cert, key } = credentialsIn(cluster.target([0])[1]);
    const secureContext = createSecureContext({ ca, cert, key });
    const open = (): ClientHttp2Session => {
      const session = connect(`https://${cluster.etcdApi.target([0])[0]}`, { secureContext });
      sessions.push(session);
      return session;
    };
    return await measure({ pid: node.pid ?? 0, connect: open });
  } finally {
    for (const session of sessions) session.destroy();
    await stop(node);
  }
}

async function rangeRows(server: Server, valueBytes: number): Promise<BenchmarkRow[]> {
  const session = server.connect();
  const value = Buffer.alloc(valueBytes, 1);
  const keysPerWrite = Math.min(125, Math.floor(1_000_000 / valueBytes));
  let written = 0;
  const write = async (): Promise<void> => {
    while (written < RANGE_BYTES / valueBytes) {
      const first = written;
      written += keysPerWrite;
      const keys = Array.from({ length: keysPerWrite }, (_, at) => `k/${10_000_000 + first + at}`);
      await call(session, 'KV/Txn', txnRequest(keys, value));
    }
  };
  await Promise.all([write(), write(), write(), write()]);
  const list = async (options = Buffer.of()): Promise<void> => {
    const bytes = await call(session, 'KV/Range', Buffer.concat([prefixRequest('k'), options]));
    if (bytes < RANGE_BYTES) throw new Error(`A range has only ${bytes} bytes.`);
  };
  const values = `500 MB in values of ${valueBytes / 1000} kB`;
  return [
    ...(await measured(server, `one range of ${values}`, list)),
    ...(await measured(server, `one sorted range of ${values}`, () => list(NEWEST_FIRST))),
    ...(await measured(server, `${PARALLEL_RANGES} ranges of ${values}`, () =>
      Promise.all(Array.from({ length: PARALLEL_RANGES }, () => list())),
    )),
  ];
}

async function watchRows(server: Server): Promise<BenchmarkRow[]> {
  const changes: Promise<void>[] = [];
  const watch = async (): Promise<void> => {
    const stream = request(server.connect(), 'Watch/Watch', watchRequest('routes'));
    const [created] = await Promise.race([once(stream, 'data'), once(stream, 'end')]);
    if (created === undefined)
      throw new Error(`The node refused a watch after ${changes.length} connections. It needs 18 GiB of memory.`);
    let bytes = 0;
    const changed = Promise.withResolvers<void>();
    stream.on('data', ({ length }: Buffer) => (bytes += length) > CHANGE_BYTES && changed.resolve());
    stream.on('error', changed.reject).on('close', () => changed.reject(new Error('A watch has ended.')));
    changes.push(changed.promise);
  };
  while (changes.length < CONNECTIONS) await Promise.all(Array.from({ length: CONNECTING_AT_ONCE }, watch));
  const put = putRequest('routes', Buffer.alloc(CHANGE_BYTES, 1));
  const rows = await measured(server, `a change of 100 kB to ${CONNECTIONS} connections`, () =>
    Promise.all([call(server.connect(), 'KV/Put', put), ...changes]),
  );
  return rows.map((row) => ({ ...row, budget: null }));
}

/** Returns the time of some work, and the node's peak resident memory during it. */
async function measured({ pid }: Server, what: string, work: () => Promise<unknown>): Promise<BenchmarkRow[]> {
  // Writing 5 resets the kernel's record of the peak resident memory.
  writeFileSync(`/proc/${pid}/clear_refs`, '5');
  const start = performance.now();
  await work();
  const seconds = (performance.now() - start) / 1000;
  const peak = (megabytesOf(pid, 'VmHWM') * 1e6) / 2 ** 20;
  const budget = { words: `below ${TARGET_MIB}`, met: peak < TARGET_MIB };
  return [
    { group: 'etcd-scale', what: `${what}: peak memory`, unit: 'MiB', ours: peak, peer: null, budget },
    { group: 'etcd-scale', what: `${what}: time`, unit: 's', ours: seconds, peer: null, budget: null },
  ];
}

function request(session: ClientHttp2Session, method: string, message: Buffer): ClientHttp2Stream {
  const path = `/etcdserverpb.${method}`;
  const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return stream.end(Buffer.concat([prefix, message]));
}

/** Returns the size of the response, which it does not keep. */
async function call(session: ClientHttp2Session, method: string, message: Buffer): Promise<number> {
  let bytes = 0;
  const stream = request(session, method, message).on('data', ({ length }: Buffer) => (bytes += length));
  await once(stream, 'end');
  if (bytes === 0) throw new Error(`${method} failed.`);
  return bytes;
}

/**
 * @file A long-lived load generator, so that JIT warm-up is not measured. It is forked with the kind of cluster and
 * runs one `Order` at a time.
 */
import { randomBytes, randomInt } from 'node:crypto';
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { FEW_KEYS, VALUE_BYTES, type Load, type Measured, type Order } from './client-process.ts';
import type { Contestant } from './contestants.ts';
import { TARGETS, type Target } from './load-targets.ts';

/** The interval between attempts while a cluster does not accept writes. */
const ASK_MS = 50;

/** The connections to one list of addresses. */
interface Pool {
  readonly addresses: readonly string[];
  readonly open: Target[];
  readonly connect: () => Target;
}

const connectionAt = (pool: Pool, index: number): Target => (pool.open[index] ??= pool.connect());

/** Spreads consecutive numbers over the key space, so that neither system can just append. */
const keyAt = (i: number): string => `key-${(Math.imul(i, 2_654_435_761) >>> 0).toString(16)}`;

/** Runs the load and waits for the last requests, so that they do not affect the next measurement. */
async function measure({ action, depth, ms, connections = 1, keys = FEW_KEYS }: Load, pool: Pool): Promise<Measured> {
  const targets = Array.from({ length: depth }, (_, i) => connectionAt(pool, i % connections));
  const value = randomBytes(VALUE_BYTES);
  const latencies: number[] = [];
  let key = '';
  const [start, used] = [performance.now(), process.cpuUsage()];
  const work = async (target: Target): Promise<void> => {
    for (let called = start; called < start + ms;) {
      key = keyAt(Math.floor(Math.random() * keys));
      if (action !== 'read') await target[action](key, value);
      else if ((await target.read(key))?.length !== VALUE_BYTES)
        throw new Error('A read did not return the stored value.');
      const now = performance.now();
      latencies.push(now - called);
      called = now;
    }
  };
  await Promise.all(targets.map(work));
  const rate = (1000 * latencies.length) / (performance.now() - start);
  const { user, system } = process.cpuUsage(used);
  return { rate, latencies: Float64Array.from(latencies), cpu: user + system, key, value };
}

async function connect(pool: Pool, count: number): Promise<null> {
  for (const target of pool.open.splice(count)) target.close();
  if (pool.open.length === count) return null;
  while (pool.open.length < count) {
    // A few at a time, because a server limits the connections that have not authenticated yet.
    const added = Array.from({ length: Math.min(32, count - pool.open.length) }, pool.connect);
    pool.open.push(...added);
    await Promise.all(added.map(({ read }) => read('key')));
  }
  // A gRPC library may share one connection among its clients.
  const sockets = socketsTo(pool.addresses[0]!);
  if (sockets < count) throw new Error(`${count} clients use only ${sockets} TCP connections.`);
  return null;
}

/** Counts the TCP connections of this process to the port of an address. */
function socketsTo(address: string): number {
  const port = Number(address.split(':')[1]);
  // One of the listed descriptors is that of the listing, which is closed by now.
  const files = readdirSync('/proc/self/fd').map((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`);
    } catch {
      return null;
    }
  });
  const rows = readFileSync('/proc/self/net/tcp', 'utf8').trim().split('\n').slice(1);
  return rows
    .map((row) => row.trim().split(/\s+/))
    .filter((row) => Number.parseInt(row[2]!.split(':')[1]!, 16) === port && files.includes(`socket:[${row[9]}]`))
    .length;
}

/**
 * Kills the leader and times the next successful write. Keeps sending, because an early request may hang while a later
 * one succeeds.
 */
async function failover({ write }: Target, pid: number): Promise<number> {
  const value = randomBytes(VALUE_BYTES);
  await write('key', value);
  process.kill(pid, 'SIGKILL');
  const start = performance.now();
  await new Promise<void>((resolve) => {
    const ask = (): void =>
      void write('key', value).then(
        () => resolve(),
        () => {},
      );
    setInterval(ask, ASK_MS);
    ask();
  });
  return performance.now() - start;
}

const KEYS_PER_TRANSACTION = 32;

async function fill({ writeAll }: Target, keys: number, value: Buffer): Promise<null> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < keys) {
      const first = next;
      next += KEYS_PER_TRANSACTION;
      await writeAll(
        Array.from({ length: Math.min(KEYS_PER_TRANSACTION, keys - first) }, (_, i) => keyAt(first + i)),
        value,
      );
    }
  };
  await Promise.all(Array.from({ length: 16 }, work));
  return null;
}

let [answeredAt, longestGap] = [0, 0];

/** Overwrites random keys until the process ends. A failed write counts as no answer. */
function keepWriting({ write }: Target, keys: number, value: Buffer, depth: number): null {
  const work = async (): Promise<never> => {
    for (;;) {
      const isWritten = await write(keyAt(randomInt(keys)), value).then(
        () => true,
        () => false,
      );
      if (!isWritten) {
        await setTimeout(ASK_MS);
        continue;
      }
      longestGap = Math.max(longestGap, performance.now() - answeredAt);
      answeredAt = performance.now();
    }
  };
  answeredAt = performance.now();
  for (let i = 0; i < depth; i++) void work();
  return null;
}

function takeGap(): number {
  const gap = Math.max(longestGap, performance.now() - answeredAt);
  longestGap = 0;
  return gap;
}

function perform(order: Order, pool: Pool): unknown {
  switch (order.action) {
    case 'connect':
      return connect(pool, order.connections);
    case 'inspect':
      return connectionAt(pool, 0).inspect(order.key);
    case 'failover':
      return failover(connectionAt(pool, 0), order.pid);
    case 'fill':
      return fill(connectionAt(pool, 0), order.keys, randomBytes(order.bytes));
    case 'keep-writing':
      return keepWriting(connectionAt(pool, 0), order.keys, randomBytes(order.bytes), order.depth);
    case 'gap':
      return takeGap();
    case 'read':
    case 'put':
    case 'write':
      return measure(order, pool);
  }
}

const connectTo = TARGETS[process.argv[2] as Contestant['kind']];
const pools = new Map<string, Pool>();

async function carryOut(order: Order, [list, folder]: ReturnType<Contestant['target']>): Promise<void> {
  const addresses = list.split(',');
  const pool = pools.get(list) ?? { addresses, open: [], connect: () => connectTo(addresses, folder) };
  pools.set(list, pool);
  process.send!({ answer: await perform(order, pool) });
}

process.on('message', (message: Parameters<typeof carryOut>) => void carryOut(...message));
process.on('disconnect', () => process.exit());

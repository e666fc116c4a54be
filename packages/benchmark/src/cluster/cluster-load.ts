/**
 * @file A long-lived load generator, so that JIT warm-up is not measured. It is forked with the kind of cluster and
 * runs one `Order` at a time.
 */
import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import { FEW_KEYS, VALUE_BYTES, type Load, type Measured, type Order } from './client-process.ts';
import type { Contestant } from './contestants.ts';
import { fill } from './data/fill.ts';
import { keyAt } from './data/keys.ts';
import { TARGETS, type Target } from './load-targets.ts';
import { requireSockets } from './sockets.ts';
import { RoundTimer } from './timing.ts';

/** The interval between attempts while a cluster does not accept writes. */
const ASK_MS = 50;

/** The connections to one list of addresses. */
interface Pool {
  readonly addresses: readonly string[];
  readonly open: Target[];
  readonly connect: () => Target;
}

const connectionAt = (pool: Pool, index: number): Target => (pool.open[index] ??= pool.connect());

/** Runs the load and waits for the last requests, so that they do not affect the next measurement. */
async function measure(load: Load, pool: Pool): Promise<Measured> {
  const { action, depth, ms, connections = 1, keys = FEW_KEYS, bytes = VALUE_BYTES } = load;
  const targets = Array.from({ length: depth }, (_, i) => connectionAt(pool, i % connections));
  const value = randomBytes(bytes);
  let key = '';
  const request = async (target: Target): Promise<void> => {
    key = keyAt(Math.floor(Math.random() * keys));
    if (action !== 'read') await target[action](key, value);
    else if ((await target.read(key))?.length !== bytes) throw new Error('A read did not return the stored value.');
  };
  const timer = new RoundTimer(ms);
  await Promise.all(targets.map((target) => timer.repeat(() => request(target))));
  return { ...timer.result(), key, value };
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
  requireSockets(pool.addresses[0]!, count);
  return null;
}

async function failover({ write }: Target, pid: number, writes: number): Promise<number> {
  const value = randomBytes(VALUE_BYTES);
  process.kill(pid, 'SIGKILL');
  let longest = 0;
  for (let i = 0; i < writes; i++) {
    const start = performance.now();
    await untilAccepted(() => write('key', value));
    longest = Math.max(longest, performance.now() - start);
  }
  return longest;
}

/** Keeps sending until one request succeeds, because an early request may hang while a later one is accepted. */
async function untilAccepted(request: () => Promise<unknown>): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<unknown>();
  // Any failure is expected while the cluster has no leader, and the next attempt follows anyway.
  const ask = (): void => void request().then(resolve, () => {});
  const asking = setInterval(ask, ASK_MS);
  ask();
  await promise;
  clearInterval(asking);
}

let [answeredAt, longestGap] = [0, 0];

/** Overwrites random keys until the process ends. A failed write counts as no answer. */
function keepWriting({ write }: Target, keys: number, value: Buffer, depth: number): null {
  const work = async (): Promise<never> => {
    for (;;) {
      // Any failure counts as a missing answer, which lengthens the measured gap.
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
      return failover(connectionAt(pool, 0), order.pid, order.writes);
    case 'fill':
      return fill(connectionAt(pool, 0).writeAll, order);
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

const connectTo = TARGETS[process.argv[2] as keyof typeof TARGETS];
const pools = new Map<string, Pool>();

async function carryOut(order: Order, [list, folder]: ReturnType<Contestant['target']>): Promise<void> {
  const addresses = list.split(',');
  const pool = pools.get(list) ?? { addresses, open: [], connect: () => connectTo(addresses, folder) };
  pools.set(list, pool);
  process.send!({ answer: await perform(order, pool) });
}

process.on('message', (message: Parameters<typeof carryOut>) => void carryOut(...message));
process.on('disconnect', () => process.exit());

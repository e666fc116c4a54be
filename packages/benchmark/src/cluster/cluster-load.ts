/**
 * @file A long-lived load generator, so that JIT warm-up is not measured. It is forked with the kind of cluster and
 * runs one `Order` at a time.
 */
import { randomBytes, randomInt } from 'node:crypto';
import type { Contestant, Measured, Order } from './contestants.ts';
import { TARGETS, type Target } from './load-targets.ts';

const ASK_MS = 50;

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

const KIB_VALUE = randomBytes(1024);
const KEYS_PER_TRANSACTION = 32;

/** Spreads consecutive numbers over the key space, so that neither system can just append. */
const keyAt = (i: number): string => `key-${(Math.imul(i, 2_654_435_761) >>> 0).toString(16)}`;

async function fill({ writeAll }: Target, keys: number): Promise<null> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < keys) {
      const first = next;
      next += KEYS_PER_TRANSACTION;
      await writeAll(
        Array.from({ length: KEYS_PER_TRANSACTION }, (_, i) => keyAt(first + i)),
        KIB_VALUE,
      );
    }
  };
  await Promise.all(Array.from({ length: 16 }, work));
  return null;
}

let [answeredAt, longestGap] = [0, 0];

/** Overwrites random keys until the process ends. A failed write counts as no answer. */
function keepWriting({ write }: Target, keys: number, depth: number): null {
  const work = async (): Promise<never> => {
    for (;;) {
      const isWritten = await write(keyAt(randomInt(keys)), KIB_VALUE).then(
        () => true,
        () => false,
      );
      if (!isWritten) continue;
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

function perform(order: Order, target: Target): unknown {
  switch (order.action) {
    case 'failover':
      return failover(target, order.pid);
    case 'fill':
      return fill(target, order.keys);
    case 'keep-writing':
      return keepWriting(target, order.keys, order.depth);
    case 'gap':
      return takeGap();
    case 'read':
    case 'write':
      return measure(target[order.action], order.depth, order.ms);
  }
}

const connectTo = TARGETS[process.argv[2] as Contestant['kind']];
const targets = new Map<string, Target>();

async function carryOut(order: Order, [addresses, folder]: ReturnType<Contestant['target']>): Promise<void> {
  const target = targets.get(addresses) ?? connectTo(addresses.split(','), folder);
  targets.set(addresses, target);
  process.send!({ answer: await perform(order, target) });
}

process.on('message', (message: Parameters<typeof carryOut>) => void carryOut(...message));
process.on('disconnect', () => process.exit());

import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { Client } from '@hypersync/client';
import { median, type BenchmarkRow } from '../result.ts';
import { clientOf, ours } from './contestants.ts';
import { installCheckout } from './installation.ts';

const NODES = ['n1', 'n2', 'n3', 'n4'];
const IN_FLIGHT = 16;
/** Number of round trips. With so few samples, the maximum stands in for p99. */
const ROUNDS = 10;
/** Duration of load before the first migration and after each one. */
const SETTLE_MS = 2000;

/**
 * Measures the write pauses while four processes with mutual TLS and synced disks migrate from raft to pbft and back.
 */
export async function migrationRows(): Promise<readonly BenchmarkRow[]> {
  const { root, folder } = await installCheckout();
  const { start, target } = await ours(root, join(folder, 'migration'), { members: NODES });
  const processes = await Promise.all(NODES.map((_, memberIndex) => start(memberIndex)));
  const clients = NODES.map((_, memberIndex) => target([memberIndex])).map(([address, keys]) =>
    clientOf([address], keys),
  );
  try {
    return await thereAndBack(clients);
  } finally {
    for (const client of clients) client.close();
    for (const child of processes) child.kill('SIGKILL');
  }
}

async function thereAndBack(clients: readonly Client[]): Promise<readonly BenchmarkRow[]> {
  const counters = new Counters(clients);
  const gaps = { pbft: [] as number[], raft: [] as number[] };
  await setTimeout(SETTLE_MS);
  counters.takeGap();
  for (let round = 0; round < ROUNDS; round++) {
    for (const [mechanism, measured] of Object.entries(gaps)) {
      // Leaving pbft needs the request at two members, because one may be Byzantine.
      const asked = clients.slice(0, mechanism === 'raft' ? 2 : 1);
      await Promise.all(asked.map((client) => client.migrate({ mechanism, allowWeaker: true })));
      await setTimeout(SETTLE_MS);
      measured.push(counters.takeGap());
    }
  }
  const { written, lost } = await counters.stop();
  const row = { group: 'migration', peer: null };
  const rows = Object.entries(gaps).map(([mechanism, measured]) => {
    const worst = Math.max(...measured);
    const what = `write pause, worst of ${ROUNDS} migrations to ${mechanism}, ${IN_FLIGHT} in flight, median ${median(measured).toFixed(0)} ms`;
    return { ...row, what, unit: 'ms', ours: worst, budget: { words: 'at most 250 ms', met: worst <= 250 } };
  });
  const budget = { words: 'none', met: lost === 0 };
  return [...rows, { ...row, what: `lost or duplicated, of ${written} writes`, unit: 'writes', ours: lost, budget }];
}

/**
 * Concurrent writers that each increment a key by compare-and-set. A write that is lost or takes effect twice makes the
 * next comparison fail.
 */
class Counters {
  readonly #writers: Promise<unknown>;
  #isStopped = false;
  #lastAnswer = performance.now();
  #gap = 0;
  #written = 0;
  #lost = 0;

  constructor(clients: readonly Client[]) {
    const writers = Array.from({ length: IN_FLIGHT }, (_, i) => this.#count(clients[i % clients.length]!, `key-${i}`));
    this.#writers = Promise.all(writers);
    // `stop` throws any failure later, so the rejection must not count as unhandled until then.
    this.#writers.catch(() => {});
  }

  /** Returns the longest time in ms without an answer since the last call. */
  takeGap(): number {
    const gap = Math.max(this.#gap, performance.now() - this.#lastAnswer);
    this.#gap = 0;
    return gap;
  }

  async stop(): Promise<{ readonly written: number; readonly lost: number }> {
    this.#isStopped = true;
    await this.#writers;
    return { written: this.#written, lost: this.#lost };
  }

  async #count(client: Client, key: string): Promise<void> {
    for (let count = 0; !this.#isStopped; count++) {
      const { success } = await client.propose(key, count + 1, { expected: count === 0 ? null : count });
      const now = performance.now();
      this.#gap = Math.max(this.#gap, now - this.#lastAnswer);
      this.#lastAnswer = now;
      this.#written++;
      if (!success) {
        this.#lost++;
        return;
      }
    }
  }
}

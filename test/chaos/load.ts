import { setTimeout as pause } from 'node:timers/promises';
import { HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';

interface Line {
  readonly client: number;
  readonly op: 'read' | 'write';
  readonly key: string;
  readonly value?: number;
  readonly output?: number | null;
  readonly call: number;
  readonly return?: number;
  readonly info?: true;
}

const KEYS = ['x', 'y', 'z'];
/** Timeout per operation, including retries. */
const TIMEOUT_MS = 20_000;
/** Number of concurrent reads in the final check. */
const READERS = 16;

/** All callers start their operations on the same tick, so that operations overlap even with few callers. */
export interface Pace {
  readonly beatMs: number;
  /** Concurrent callers per client. */
  readonly callers: number;
}

export const BUSY: Pace = { beatMs: 20, callers: 1 };
/**
 * A lighter load for `npm test`. A cluster's cost depends more on the number of ticks than on the operations per tick.
 */
export const SPARING: Pace = { beatMs: 100, callers: 2 };

/**
 * Clients that concurrently write and read shared keys and record the history for the linearizability check. A later
 * write can hide a lost write to a shared key, so they also write keys that are never overwritten.
 */
export class Load {
  readonly lines: Line[] = [];
  /** When writes were acknowledged. */
  readonly acknowledged: number[] = [];
  readonly #name: string;
  readonly #beatMs: number;
  readonly #keys: readonly string[];
  readonly #running: Promise<void>;
  /** For each caller, when it began its latest acknowledged write. */
  readonly #wroteAt: number[];
  #over = false;
  #next = 0;

  /** @param name A prefix that keeps this load's keys separate from those of other loads. */
  constructor(clients: readonly Client[], { beatMs, callers }: Pace, name = '') {
    this.#beatMs = beatMs;
    this.#name = name;
    this.#keys = KEYS.map((key) => `${name}${key}`);
    const all = clients.flatMap((client) => Array.from({ length: callers }, () => client));
    this.#wroteAt = all.map(() => 0);
    this.#running = Promise.all(all.map((client, i) => this.#run(client, i))).then(() => {});
  }

  /** The longest time without an acknowledged write since `start`, in ms. */
  gapSince(start: number): number {
    const times = [start, ...this.acknowledged.filter((time) => time > start), performance.now()];
    return Math.max(...times.slice(1).map((time, i) => time - times[i]!));
  }

  /** Waits until `writes` more writes are acknowledged. */
  async progress(writes: number, withinMs: number): Promise<void> {
    const [wanted, deadline] = [this.acknowledged.length + writes, performance.now() + withinMs];
    while (this.acknowledged.length < wanted) {
      if (performance.now() > deadline)
        throw new Error(`${this.acknowledged.length} of ${wanted} writes within ${withinMs} ms`);
      await this.#beat();
    }
  }

  /** Waits until every caller has completed a new write, for which it may have to move to another member. */
  async progressOfEach(withinMs: number): Promise<void> {
    const start = performance.now();
    const stuck = (): number[] => this.#wroteAt.flatMap((at, caller) => (at < start ? [caller] : []));
    while (stuck().length > 0) {
      if (performance.now() > start + withinMs)
        throw new Error(`these callers completed no write within ${withinMs} ms: ${stuck().join(', ')}`);
      await this.#beat();
    }
  }

  async stop(): Promise<void> {
    this.#over = true;
    await this.#running;
  }

  /** Reads every written key after the load has stopped. Throws if a read fails or a write-once key lost its value. */
  async readAll(client: Client): Promise<void> {
    for (const key of this.#keys) await this.#read(client, -1, key);
    const once = this.lines.filter(({ key, info }) => !this.#keys.includes(key) && info !== true);
    const lost: string[] = [];
    const read = async (): Promise<void> => {
      for (let line = once.pop(); line !== undefined; line = once.pop())
        if ((await valueOf(client, line.key)) !== line.value) lost.push(line.key);
    };
    await Promise.all(Array.from({ length: READERS }, read));
    if (lost.length > 0) throw new Error(`${lost.length} acknowledged writes are lost: ${lost.slice(0, 9).join(', ')}`);
  }

  async #run(client: Client, number: number): Promise<void> {
    for (let i = 0; !this.#over; i++) {
      const key = this.#keys[i % KEYS.length]!;
      if (i % 4 === 3) await this.#write(client, number, `${this.#name}once-${number}-${i}`);
      else if ((i + number) % 3 === 0) await this.#read(client, number, key).catch(demandOurs);
      else await this.#write(client, number, key);
      await this.#beat();
    }
  }

  #beat(): Promise<void> {
    // Skip a tick that is about to occur, because a timer may fire a millisecond early.
    return pause(this.#beatMs + 1 - ((performance.now() + 1) % this.#beatMs));
  }

  async #write(client: Client, number: number, key: string): Promise<void> {
    const value = ++this.#next;
    const call = performance.now();
    try {
      await client.propose(key, value, { timeoutMs: TIMEOUT_MS });
      this.#wroteAt[number] = call;
      this.acknowledged.push(performance.now());
      this.lines.push({ client: number, op: 'write', key, value, call, return: performance.now() });
    } catch (thrown) {
      demandOurs(thrown);
      this.lines.push({ client: number, op: 'write', key, value, call, info: true });
    }
  }

  async #read(client: Client, number: number, key: string): Promise<void> {
    const call = performance.now();
    const output = await valueOf(client, key);
    this.lines.push({ client: number, op: 'read', key, output, call, return: performance.now() });
  }
}

async function valueOf(client: Client, key: string): Promise<number | null> {
  const { value } = await client.read(key, { timeoutMs: TIMEOUT_MS });
  return value === undefined ? null : (value.json() as number);
}

/** Rethrows anything but a HyperSyncError, since any other error indicates a bug. */
function demandOurs(thrown: unknown): asserts thrown is HyperSyncError {
  if (!isHyperSyncError(thrown)) throw thrown;
}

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
/** For each operation, its repetitions included. */
const TIMEOUT_MS = 20_000;
/** Reads at once, in the end. */
const READERS = 16;

/** All callers begin their operations on the same beat, so that they meet however few they are. */
export interface Pace {
  readonly beatMs: number;
  /** Of each client. */
  readonly callers: number;
}

export const BUSY: Pace = { beatMs: 20, callers: 1 };
/** For `npm test`: what costs a cluster is each time that it wakes up, syncs and signs, much less how many operations come then. */
export const SPARING: Pace = { beatMs: 100, callers: 2 };

/**
 * Clients that write and read the same keys at once, and note what they were told and when: a history to be judged. A lost write to such a key is
 * soon covered by the next, so they also write keys that nobody writes again.
 */
export class Load {
  readonly lines: Line[] = [];
  /** When writes were acknowledged. */
  readonly acknowledged: number[] = [];
  readonly #name: string;
  readonly #beatMs: number;
  readonly #keys: readonly string[];
  readonly #running: Promise<void>;
  #over = false;
  #next = 0;

  /** `name`: begins its keys, which are nobody else's. */
  constructor(clients: readonly Client[], { beatMs, callers }: Pace, name = '') {
    this.#beatMs = beatMs;
    this.#name = name;
    this.#keys = KEYS.map((key) => `${name}${key}`);
    const all = clients.flatMap((client) => Array.from({ length: callers }, () => client));
    this.#running = Promise.all(all.map((client, i) => this.#run(client, i))).then(() => {});
  }

  /** The longest time without an acknowledged write since then, milliseconds. */
  gapSince(start: number): number {
    const times = [start, ...this.acknowledged.filter((time) => time > start), performance.now()];
    return Math.max(...times.slice(1).map((time, i) => time - times[i]!));
  }

  /** Until so many more writes were acknowledged. */
  async progress(writes: number, withinMs: number): Promise<void> {
    const [wanted, deadline] = [this.acknowledged.length + writes, performance.now() + withinMs];
    while (this.acknowledged.length < wanted) {
      if (performance.now() > deadline)
        throw new Error(`${this.acknowledged.length} of ${wanted} writes within ${withinMs} ms`);
      await this.#beat();
    }
  }

  async stop(): Promise<void> {
    this.#over = true;
    await this.#running;
  }

  /** Once stopped: reads everything that was written. Throws where there is no answer, or a key that was written once lacks its value. */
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
    // Not the one that is just due: a timer may be a millisecond early.
    return pause(this.#beatMs + 1 - ((performance.now() + 1) % this.#beatMs));
  }

  async #write(client: Client, number: number, key: string): Promise<void> {
    const value = ++this.#next;
    const call = performance.now();
    try {
      await client.propose(key, value, { timeoutMs: TIMEOUT_MS });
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

/** Whoever has no answer is told so in our words; anything else is a fault of the program. */
function demandOurs(thrown: unknown): asserts thrown is HyperSyncError {
  if (!isHyperSyncError(thrown)) throw thrown;
}

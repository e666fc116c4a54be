import { LIMITS } from '@hypersync/base';
import type { Fields } from '@hypersync/base/shape';
import { compare, op, type Client, type Lock } from '@hypersync/client';
import { decode } from './keys.ts';

const DIGITS = 12;
const SEQUENCE = new RegExp(`^\\d{${DIGITS}}$`);

/** A record with its position in a journal. */
export interface Numbered<T> {
  readonly sequence: number;
  readonly record: T;
}

/** A list of the latest `LIMITS.federationClusterHistory` records, each under a prefix and its sequence number. */
export class Journal<T extends object> {
  readonly #client: Client;
  readonly #prefix: string;
  readonly #shape: Fields<T>;

  constructor(client: Client, prefix: string, shape: Fields<T>) {
    this.#client = client;
    this.#prefix = prefix;
    this.#shape = shape;
  }

  /** Returns the latest records below a sequence number, newest first. */
  async read(limit: number, before = Infinity): Promise<Numbered<T>[]> {
    const sequences = await this.#sequences();
    return this.#fetch(sequences.filter((sequence) => sequence < before).slice(-limit));
  }

  /**
   * Appends a record. `create` receives the recent records, newest first, and returns undefined to append nothing.
   * @param lock If given, nothing is appended once this lock has been lost.
   */
  async append(create: (recent: readonly T[]) => T | undefined, lock?: Lock): Promise<void> {
    for (;;) {
      const sequences = await this.#sequences();
      const recent = await this.#fetch(sequences.slice(-LIMITS.federationDeploys));
      const created = create(recent.map(({ record }) => record));
      if (created === undefined) return;
      const sequence = (sequences.at(-1) ?? 0) + 1;
      const key = this.#keyOf(sequence);
      const oldestKept = this.#keyOf(Math.max(1, sequence - LIMITS.federationClusterHistory + 1));
      const { succeeded, results } = await this.#client.kv
        .txn()
        .if(compare.createRevision(key, '=', 0), ...(lock === undefined ? [] : [lock.isHeld]))
        .success(op.put(key, created), op.delete({ from: this.#prefix, to: oldestKept }))
        .failure(op.get(key, { keysOnly: true }))
        .commit();
      const wasTaken = results.some((result) => result.type === 'range' && result.entries.length > 0);
      if (succeeded || !wasTaken || !SEQUENCE.test(key.slice(this.#prefix.length))) return;
    }
  }

  async #sequences(): Promise<number[]> {
    const { entries } = await this.#client.kv.list({ prefix: this.#prefix }, { keysOnly: true });
    const suffixes = entries.map(({ key }) => key.text().slice(this.#prefix.length));
    return suffixes.filter((suffix) => SEQUENCE.test(suffix)).map(Number);
  }

  async #fetch(sequences: readonly number[]): Promise<Numbered<T>[]> {
    if (sequences.length === 0) return [];
    const range = { from: this.#keyOf(Math.min(...sequences)), to: `${this.#keyOf(Math.max(...sequences))}\0` };
    const { entries } = await this.#client.kv.list(range);
    return entries.toReversed().flatMap((entry) => {
      const sequence = Number(entry.key.text().slice(this.#prefix.length));
      const record = decode(entry, this.#shape);
      return record === undefined || !Number.isInteger(sequence) ? [] : { sequence, record };
    });
  }

  #keyOf(sequence: number): string {
    return this.#prefix + String(sequence).padStart(DIGITS, '0');
  }
}

import { randomBytes, randomInt } from 'node:crypto';
import type { Client } from '@hypersync/client';
import { numbered } from '../applications/workload.ts';

export const KEYS = 4000;
const LARGEST = 1_000_000;

/** A key's values all have the same size, so the size of the state is constant. */
function bytesAt(index: number): number {
  if (index % 1000 === 0) return LARGEST;
  if (index % 100 === 0) return 100_000;
  return index % 10 === 0 ? 10_000 : 256;
}

const keyAt = (index: number): string => numbered('values/', index);

/** A fixed set of keys, with the last acknowledged write of each. */
export class Overwrites {
  readonly #noise = randomBytes(2 * LARGEST);
  readonly #latest = new Map<number, { readonly revision: number; readonly value: Buffer }>();
  #revision = 0;

  /** The revision of the newest acknowledged write. */
  get revision(): number {
    return this.#revision;
  }

  async write({ kv }: Client, index = randomInt(KEYS)): Promise<void> {
    const offset = randomInt(LARGEST);
    const value = this.#noise.subarray(offset, offset + bytesAt(index));
    const { revision } = await kv.put(keyAt(index), value);
    if (revision > (this.#latest.get(index)?.revision ?? 0)) this.#latest.set(index, { revision, value });
    this.#revision = Math.max(this.#revision, revision);
  }

  /** Throws unless a read returns the last acknowledged write, or a later one. */
  async check({ kv }: Client, index = randomInt(KEYS)): Promise<void> {
    const { revision, value } = this.#latest.get(index)!;
    const key = keyAt(index);
    const entry = await kv.get(key);
    if (entry === undefined || entry.modRevision < revision) throw new Error(`${key} has lost revision ${revision}.`);
    if (entry.modRevision === revision && !value.equals(entry.value.bytes))
      throw new Error(`${key} has a wrong value at revision ${revision}.`);
  }
}

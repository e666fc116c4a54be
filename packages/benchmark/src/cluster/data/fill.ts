import { randomBytes } from 'node:crypto';
import { keysByRange } from './keys.ts';

const IN_FLIGHT = 16;
const KEYS_PER_REPORT = 2 ** 18;

/** Writes this many keys with values of this size. */
export interface Fill {
  readonly action: 'fill';
  readonly keys: number;
  readonly bytes: number;
  /** @default 32 */
  readonly keysPerTransaction?: number;
  /** The key space is filled in this many parts, one after another. @default 1 */
  readonly ranges?: number;
}

/** Writes the keys in one transaction. */
type WriteAll = (keys: readonly string[], value: Buffer) => Promise<unknown>;

/** Carries out a fill. A long one reports its progress on stderr. */
export async function fill(writeAll: WriteAll, order: Fill): Promise<null> {
  const { keys, bytes, keysPerTransaction = 32, ranges = 1 } = order;
  const value = randomBytes(bytes);
  const remaining = keysByRange(keys, ranges);
  const start = performance.now();
  let written = 0;
  const work = async (): Promise<void> => {
    for (;;) {
      const batch = next(remaining, keysPerTransaction);
      if (batch.length === 0) return;
      await writeAll(batch, value);
      written += batch.length;
      if (written % KEYS_PER_REPORT < batch.length)
        console.error(
          `bench: filled ${written} of ${keys} keys in ${Math.round((performance.now() - start) / 1000)} s`,
        );
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, work));
  return null;
}

/** Returns up to `limit` keys. Unlike `Iterator.take`, this function leaves the iterator open. */
function next(keys: Iterator<string>, limit: number): string[] {
  const batch: string[] = [];
  while (batch.length < limit) {
    const key = keys.next();
    if (key.done === true) break;
    batch.push(key.value);
  }
  return batch;
}

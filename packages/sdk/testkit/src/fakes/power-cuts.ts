import { seededRandom } from '@hypersync/base';
import type { Survival } from './memory-disk.ts';

/**
 * What a power cut does to unsynced changes.
 * - `all`: All of them are lost.
 * - `contents`: The file system's journal was written but the data was not, so the files exist and are empty.
 * - `some`: A random subset, determined by the seed, is lost.
 */
export type PowerCut = 'all' | 'contents' | 'some';

/** Returns the argument for `MemoryDisk.afterPowerCut` that simulates this kind of power cut. */
export function powerCut(kind: PowerCut, seed: number): Survival {
  if (kind === 'all') return { entry: () => false, content: () => new Uint8Array() };
  if (kind === 'contents') return { entry: () => true, content: () => new Uint8Array() };
  const random = seededRandom(seed);
  const pick = (count: number): number => (random.bytes(1)[0] ?? 0) % count;
  return {
    entry: () => pick(2) === 1,
    // The content is intact, truncated or zero-filled.
    content: (bytes) => [bytes, bytes.slice(0, bytes.length >> 1), new Uint8Array(bytes.length)][pick(3)] ?? bytes,
  };
}

import type { BoltSource } from './bolt-reader.ts';

const BLOCK_BYTES = 1024 * 1024;
/** A block is loaded after this many reads in it, so that scattered pages do not each cost a whole block. */
const READS_BEFORE_LOADING = 12;
const MAX_BLOCKS = 16;

/**
 * Wraps a source so that it reads whole blocks where many pages lie close together. The system's own read-ahead does
 * not help, because the database is read backwards.
 */
export function withBlockCache(source: BoltSource): BoltSource {
  /** The bytes of each recent block, or the number of reads in it. The least recently used comes first. */
  const blocks = new Map<number, Buffer | number>();
  return {
    size: source.size,
    read(position, length) {
      const start = position - (position % BLOCK_BYTES);
      if (position + length > start + BLOCK_BYTES) return source.read(position, length);
      let block = blocks.get(start) ?? 0;
      if (block === READS_BEFORE_LOADING) block = source.read(start, Math.min(BLOCK_BYTES, source.size - start));
      blocks.delete(start);
      blocks.set(start, typeof block === 'number' ? block + 1 : block);
      if (blocks.size > MAX_BLOCKS) blocks.delete(blocks.keys().next().value ?? start);
      if (typeof block === 'number') return source.read(position, length);
      return block.subarray(position - start, position - start + length);
    },
  };
}

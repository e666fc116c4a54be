const seed = process.env['HYPERSYNC_SEED'] ?? process.env['HYPERSYNC_FIRST_SEED'] ?? '1';
if (!/^\d{1,10}$/.test(seed))
  throw new Error(`HYPERSYNC_SEED and HYPERSYNC_FIRST_SEED must be whole numbers of up to ten digits, not "${seed}".`);

/**
 * The seed of the randomized tests. The scheduled jobs set it through `HYPERSYNC_FIRST_SEED`, because `HYPERSYNC_SEED`
 * also reduces each compliance suite to that one seed.
 */
export const SEED = Number(seed);

/** Returns `count` consecutive seeds, starting at `SEED`. */
export function seedRange(count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => SEED + i);
}

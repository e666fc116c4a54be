/**
 * Whether this is the strict run that CI uses. It runs every suite, fails on skipped tests, and takes larger samples in
 * randomized searches.
 */
export const IS_STRICT = process.env['HYPERSYNC_STRICT'] === '1' || process.env['HYPERSYNC_LONG'] === '1';

/** Whether this is the scheduled run, which takes the largest samples. It implies strict mode. */
export const IS_LONG = process.env['HYPERSYNC_LONG'] === '1';

/** Whether this is a plain `npm test`, which skips the tests with the tag `slow` and takes the smallest samples. */
export const IS_QUICK = process.env['HYPERSYNC_QUICK'] === '1';

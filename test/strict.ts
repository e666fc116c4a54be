/**
 * Whether this is the strict run that CI uses. It fails on skipped tests, enforces the coverage threshold, takes larger
 * samples in randomized searches and includes the compatibility suite.
 */
export const IS_STRICT = process.env['HYPERSYNC_STRICT'] === '1';

/**
 * As what lands is judged, for which there is more time than ten minutes: a test that is skipped fails the run, coverage is held (whose
 * measuring takes a third more time for `unit`), and searches that are samples take larger ones.
 */
export const IS_STRICT = process.env['HYPERSYNC_STRICT'] === '1';

const SHORT_RUN_FLAGS = [
  '--no-memory-reducer',
  '--min-semi-space-size=16',
  '--initial-old-space-size=128',
  '--invocation-count-for-feedback-allocation=64',
  '--invocation-count-for-maglev=5000',
  '--invocation-count-for-turbofan=30000',
];

/**
 * V8 flags for the Node.js programs that tests start directly. Most of them end within a second, and the defaults spend
 * about a tenth of that on collecting a small heap and on optimizing code that runs once. The benchmarks also use this
 * harness, and measure the defaults.
 */
export const NODE_FLAGS: readonly string[] = process.env['VITEST'] === undefined ? [] : SHORT_RUN_FLAGS;

/** The environment of an installer whose self-test is not the subject of the test. It then runs one plugin. */
export const SHORT_SELF_TEST = {
  NODE_OPTIONS: `--import=${new URL('../../harness/short-self-test.mjs', import.meta.url).href}`,
} as const;

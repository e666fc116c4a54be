/** @file The published names of `@hypersync/testkit/golden`. */
export { goldenScripts } from '../golden/golden.ts';

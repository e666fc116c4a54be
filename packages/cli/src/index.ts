/** @file Runs the `hypersync` command in process, with a caller-supplied environment. */
export { runProgram } from './run.ts';
export type { Environment } from './environment.ts';

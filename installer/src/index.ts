/**
 * @file The installer: plans, downloads, verifies, atomically activates, self-tests and rolls back a tier on a host.
 */
export { runInstaller } from './run.ts';
export { spawnSelfTest } from './spawn-self-test.ts';
export { unpackArtifact, unpackTarball } from './unpack.ts';
export type { InstallerEnvironment, Machine, Output, SelfTestOutcome, SelfTestRequest, Unpack } from './environment.ts';

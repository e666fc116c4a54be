/**
 * @file The installer: plans, downloads, verifies, atomically activates, self-tests and rolls back a tier on a host.
 */
export { runInstaller } from './run.ts';
export { spawnSelfTest } from './activation/spawn-self-test.ts';
export { unpackArtifact, unpackTarball } from './sources/unpack.ts';
export type { InstallerEnvironment, Machine, Output, SelfTestOutcome, SelfTestRequest, Unpack } from './environment.ts';

/** @file The license-aware npm registry server for a published tree, with fsck and backup. It holds no signing keys. */
export { createRegistryServer, type RegistryServer, type RegistryServerOptions } from './server.ts';
export type { ReportOptions } from './reports/intake.ts';
export type { RegistryLogger } from './logger.ts';
export { fsck, type Fault, type FsckReport } from './fsck.ts';
export type { Expiry } from './tree/expiry.ts';
export { backup, type BackupReport } from './backup.ts';
export { runProgram, type ProgramEnvironment } from './program.ts';

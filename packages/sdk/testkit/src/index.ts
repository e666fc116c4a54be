/** @file Everything in `consensus.ts`, plus the fake vendor, registry and disks for testing installation. */
export * from './fakes/vendor-index.ts';
export { faultyDisk, Killed, type DiskFault, type FaultyDisk } from './fakes/faulty-disk.ts';
export { memoryLockFiles, MemoryDisk, type Survival } from './fakes/memory-disk.ts';
export { powerCut, type PowerCut } from './fakes/power-cuts.ts';
export { rememberSignatures } from './fakes/remembered-signatures.ts';
export { generationContent, installFake } from './fakes/vendor-generation.ts';
export * from './consensus.ts';

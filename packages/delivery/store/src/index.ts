/**
 * @file The crash-safe package store of an installation: verified package trees, generations, the journal and locks.
 */
export type { FileSystem, FileStat } from './file-system.ts';
export { nodeFileSystem } from './node-file-system.ts';
export { nodeLockFiles, type LockFiles } from '@hypersync/base/lock-files';
export {
  openStore,
  type GenerationSummary,
  type Store,
  type StoreOptions,
  type StoreState,
  type WriteSession,
} from './store.ts';
export type { Admitted, GenerationArtifact, GenerationContent, TransactionEvent } from './transaction.ts';
export type { Collected } from './garbage-collection.ts';
export { bundleName, namesIn } from './layout.ts';
export { loadGeneration, type VerifiedGeneration, type VerifiedPlugin } from './load-generation.ts';
export { ownNodePath, type Launcher } from './launcher.ts';
export { RUNTIME_VARIABLE, type LauncherNode } from './launcher-script.ts';
export { readInstaller, type InstallerBundle } from './kept-installer.ts';
export type { Uninstalled } from './uninstall.ts';
export { followNewestCatalog, keepRefresh, newestCatalog } from './newest-catalog.ts';
export { readError, writeError } from './disk-error.ts';
export { makeFolders } from './folders.ts';
export { fileMetadataStore, hasContent, replaceFiles, type FileMetadataStore } from './metadata-files.ts';
export { isSafePath } from './tree.ts';

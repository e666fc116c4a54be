/** @file Checks a node's configuration and reads the files that it names, without starting anything. */
export { readBackupStatus, type BackupStatus } from './backup-status.ts';
export { checkConfiguration } from './check-configuration.ts';
export { checkMechanism } from './check-mechanism.ts';
export { listenAddressesOf, readTokens } from './check-start.ts';
export { dataDirOf, hasEpochs, nodesDirOf } from './data-directory.ts';
export { bootstrapMembersOf, readCredentials } from './key-files.ts';
export { withStoredPeerNames } from './peer-names.ts';
export { configuredSelection, writeSelection } from './selection.ts';
export { newSigningKey, publicKeyOf } from './signing-key.ts';

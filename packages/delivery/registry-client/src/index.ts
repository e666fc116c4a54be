/**
 * @file Clients for HyperSync registries and standard npm registries, with size limits, credentials, proxies and
 * retries. Callers must verify everything that these clients return.
 */
export { openRegistry, type Registry, type RegistryOptions } from './registry.ts';
export type { NetworkLimits } from './connection.ts';
export type { DownloadProgress } from './download.ts';
export { METADATA_PACKAGE, type Unpack } from './npm-registry.ts';
export { parseSecret, readSecretFile, secretOf, type Secret } from './secret.ts';
export { readCredentialFile } from './credentials.ts';
export { publishPackage, type PublishRequest } from './publish-package.ts';
export { parseAddress } from './address.ts';
export { createAgents } from './agents.ts';
export { parseCertificates, withTrustedCertificates } from './authorities.ts';
export { isUnknownPath } from './refusals.ts';
export type { TransferTimeouts } from './transfer-watch.ts';
export type { Wait } from './retry.ts';
export type * from './deprecated.ts';

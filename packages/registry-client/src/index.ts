/**
 * @file Clients for HyperSync registries and standard npm registries, with size limits, credentials, proxies and
 * retries. Callers must verify everything that these clients return.
 */
export { openRegistry, type Registry, type RegistryOptions, type DownloadProgress } from './registry.ts';
export { METADATA_PACKAGE, type Unpack } from './npm-registry.ts';
export { parseSecret, readSecretFile, secretOf, type Secret } from './secret.ts';
export { publishPackage, type PublishRequest } from './publish-package.ts';
export { parseAddress } from './address.ts';
export type { TransferTimeouts } from './transport.ts';
export type { Wait } from './retry.ts';
export type * from './deprecated.ts';

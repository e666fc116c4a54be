/**
 * @file Clients for HyperSync registries and standard npm registries, with size limits, credentials, proxies and
 * retries. Callers must verify everything that these clients return.
 */
export { fetchTimestamp, openRegistry, type RegistryOptions } from './registry.ts';
export type { Registry } from './registry-interface.ts';
export type { NetworkLimits } from './connection.ts';
export type { DownloadProgress } from './download.ts';
export { METADATA_PACKAGE, SIGNED_TARBALL, type Unpack } from './npm-registry.ts';
export { parseSecret, readSecretFile, secretOf, type Secret } from './http/secret.ts';
export { readCredentialFile } from './http/credentials.ts';
export { runCredentialCommand } from './credential-command.ts';
export { NpmTarget, type NpmListing, type NpmUpload } from './npm-target.ts';
export { isWebhookUrl, postWebhook } from './webhook.ts';
export { isLoopback, nameInScope, parseAddress } from './http/address.ts';
export { createAgents } from './http/agents.ts';
export { parseCertificates, withTrustedCertificates } from './http/authorities.ts';
export { isUnknownPath } from './http/refusals.ts';
export type { TransferTimeouts } from './http/transfer-watch.ts';
export type { Wait } from './retry.ts';

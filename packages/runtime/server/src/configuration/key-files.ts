import { LIMITS, readUserText } from '@hypersync/base';
import type { BootstrapOptions } from '@hypersync/host';
import type { Credentials } from '@hypersync/network';
import type { NodeConfiguration } from '@hypersync/settings';

/**
 * Reads the TLS files; null for plaintext.
 * @throws HS-1004 if a file is unreadable.
 */
export function readCredentials({ tls }: NodeConfiguration): Credentials | null {
  if (tls === null) return null;
  const text = (path: string): string => readUserText(path, LIMITS.keyFileBytes);
  return { ca: text(tls.ca), certificate: text(tls.certificate), key: text(tls.key) };
}

/** Reads the node's signing key as PEM. Returns null if none is configured. */
export function readSigningKey({ signingKey }: NodeConfiguration): string | null {
  return signingKey === null ? null : readUserText(signingKey, LIMITS.keyFileBytes);
}

/**
 * Returns this node and its peers as bootstrap members for the host.
 * @throws HS-1004 if the signing key is unreadable.
 */
export function bootstrapMembersOf(configuration: NodeConfiguration): BootstrapOptions {
  const signingKey = readSigningKey(configuration);
  const peers = configuration.peers.map(({ id, weight, address, publicKey }) => ({
    id,
    weight,
    ...(address === null ? {} : { address }),
    ...(publicKey === null ? {} : { publicKey }),
  }));
  const { nodeId, weight } = configuration;
  return { nodeId, weight, peers, ...(signingKey === null ? {} : { signingKey }) };
}

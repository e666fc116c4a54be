import { createPrivateKey } from 'node:crypto';
import { codes, HyperSyncError, LIMITS, readUserText, systemClock } from '@hypersync/base';
import { parseTokens, safeListenAddress } from '@hypersync/api';
import type { NodeConfiguration } from '@hypersync/settings';
import {
  checkCredentials,
  listenAddress,
  tryHandshake,
  type ClientToken,
  type Credentials,
  type Roster,
} from '@hypersync/network';
import { readCredentials, readSigningKey } from './key-files.ts';
import { publicKeyOf } from './signing-key.ts';

/** Checks the addresses, the certificates, the signing key and the tokens. */
export function checkStart(configuration: NodeConfiguration): void {
  checkTls(configuration, readCredentials(configuration), systemClock.now());
  checkSigningKey(configuration);
  readTokens(configuration);
  checkPorts(listenAddressesOf(configuration));
}

/** Returns the addresses that the node listens on. */
export function listenAddressesOf(configuration: NodeConfiguration): readonly Listener[] {
  const { bindAddress, clientAddress, apiAddress, etcdAddress, isApiOpen } = configuration;
  const hasTls = configuration.tls !== null;
  return [
    { key: 'bind_address', ...listenAddress(bindAddress, hasTls) },
    ...(clientAddress === null ? [] : [{ key: 'client_address', ...listenAddress(clientAddress, hasTls) }]),
    ...(etcdAddress === undefined ? [] : [{ key: 'etcd_address', ...listenAddress(etcdAddress, hasTls) }]),
    ...(apiAddress === null
      ? []
      : [{ key: 'api_address', ...safeListenAddress(apiAddress, { hasTokens: !isApiOpen, hasTls }) }]),
  ];
}

/**
 * Checks that the configured members would accept these credentials.
 * @throws HS-2202 with the file and the cause, if they would not.
 */
export function checkTls(configuration: NodeConfiguration, credentials: Credentials | null, now: number): void {
  const { tls: sources, peers } = configuration;
  if (sources === null || credentials === null) return;
  checkCredentials(credentials, { sources, roster: rosterOf(configuration, peers), now });
}

/**
 * Tries a TLS handshake with credentials that have passed `checkTls`.
 * @throws HS-2202 if the handshake fails.
 */
export async function checkHandshake(
  configuration: NodeConfiguration,
  credentials = readCredentials(configuration),
): Promise<void> {
  if (configuration.tls !== null && credentials !== null) await tryHandshake(credentials, configuration.tls);
}

/** Returns this node and its peers, as the members that a certificate can identify. */
export function rosterOf(
  { nodeId: self, advertisedAddress, bindAddress }: NodeConfiguration,
  peers: readonly { readonly id: string; readonly address: string | null }[],
): Roster {
  const others = peers.map(({ id, address }) => ({ id, address: address ?? '' }));
  return { self, members: [{ id: self, address: advertisedAddress ?? bindAddress }, ...others] };
}

/** Reads the access list; null if no token file is configured. */
export function readTokens({ apiTokens: path }: NodeConfiguration): readonly ClientToken[] | null {
  return path === null ? null : parseTokens(readUserText(path, LIMITS.configBytes), path);
}

/**
 * Checks that the signing key matches this node's configured public key, with which the other members verify its
 * signatures.
 */
function checkSigningKey(configuration: NodeConfiguration): void {
  const { publicKey, signingKey: path } = configuration;
  const signingKey = readSigningKey(configuration);
  if (signingKey === null) return;
  if (!isEd25519(signingKey))
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `${path} does not contain an Ed25519 private key in PEM format.`,
      {
        hint: 'Correct signing_key_file. hypersync certs generates suitable keys.',
      },
    );
  if (publicKey === null || publicKeyOf(signingKey) === publicKey) return;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `The key in ${path} does not match the public_key of this node in the peers list.`,
    {
      hint: 'Correct signing_key_file, or the public_key of this node in the peers list of every member.',
    },
  );
}

function isEd25519(signingKey: string): boolean {
  try {
    return createPrivateKey(signingKey).asymmetricKeyType === 'ed25519';
  } catch {
    // OpenSSL has many error codes for text that is not a key, and the caller reports all of them alike.
    return false;
  }
}

interface Listener {
  readonly key: string;
  readonly host: string;
  readonly port: number;
}

const WILDCARDS = ['0.0.0.0', '::'];

const overlap = (a: string, b: string): boolean => a === b || WILDCARDS.includes(a) || WILDCARDS.includes(b);

/** Rejects listeners that share a port. Port 0 never conflicts, because it picks a free port. */
function checkPorts(listeners: readonly Listener[]): void {
  for (const [i, one] of listeners.entries()) {
    const other = listeners.slice(0, i).find(({ host, port }) => port === one.port && overlap(host, one.host));
    if (other === undefined || one.port === 0) continue;
    throw new HyperSyncError(codes.invalidConfiguration, `${one.key} and ${other.key} both use port ${one.port}.`, {
      hint: `Choose a different port for ${one.key}.`,
    });
  }
}

import { createPrivateKey } from 'node:crypto';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { isBeyondLoopback, parseTokens, safeListenAddress } from '@hypersync/api';
import type { NodeConfiguration } from '@hypersync/manifest';
import { listenAddress, memberTlsOptions, type ClientToken } from '@hypersync/network';
import { publicKeyOf } from './cluster-files.ts';
import { readCredentials, readSigningKey } from './configuration.ts';
import { readBytes } from './files.ts';

/**
 * Refuses what would keep a node from starting, as far as the configuration and its files show it: `serve` asks before it begins
 * anything, `validate` asks nothing else.
 */
export function checkStart(configuration: NodeConfiguration): void {
  const { nodeId, bindAddress, clientAddress, apiAddress } = configuration;
  const credentials = readCredentials(configuration);
  if (credentials !== null) memberTlsOptions(nodeId, credentials);
  checkSigningKey(configuration);
  readTokens(configuration);
  const hasTls = credentials !== null;
  checkPorts([
    { key: 'bind_address', ...listenAddress(bindAddress, hasTls) },
    ...(clientAddress === null ? [] : [{ key: 'client_address', ...listenAddress(clientAddress, hasTls) }]),
    ...(apiAddress === null
      ? []
      : [{ key: 'api_address', ...safeListenAddress(apiAddress, { hasTokens: isApiGuarded(configuration), hasTls }) }]),
  ]);
}

/** Whether callers of the REST API must say who they are: where others reach it, certificates do for that without any token. */
export function isApiGuarded({ apiAddress, apiTokens, tls }: NodeConfiguration): boolean {
  return apiTokens !== null || (tls !== null && apiAddress !== null && isBeyondLoopback(apiAddress));
}

/** Null where nobody needs one. */
export function readTokens({ apiTokens: path }: NodeConfiguration): readonly ClientToken[] | null {
  return path === null ? null : parseTokens(Buffer.from(readBytes(path, LIMITS.configBytes)).toString(), path);
}

/** The others check this node's signatures with the key in their lists: with another one it would be a stranger to them. */
function checkSigningKey(configuration: NodeConfiguration): void {
  const { publicKey, signingKey: path } = configuration;
  const signingKey = readSigningKey(configuration);
  if (signingKey === null) return;
  if (!isEd25519(signingKey))
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `${path} holds no signing key: a private one, Ed25519, in PEM.`,
      {
        hint: 'Correct signing_key_file; hypersync certs makes such keys.',
      },
    );
  if (publicKey === null || publicKeyOf(signingKey) === publicKey) return;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `${path} is not the key that the list of peers states for this node.`,
    {
      hint: 'Correct signing_key_file, or the public_key of this node in the peers of every member.',
    },
  );
}

function isEd25519(signingKey: string): boolean {
  try {
    return createPrivateKey(signingKey).asymmetricKeyType === 'ed25519';
  } catch {
    return false;
  }
}

interface Listener {
  readonly key: string;
  readonly host: string;
  readonly port: number;
}

const EVERYWHERE = ['0.0.0.0', '::'];

const meet = (a: string, b: string): boolean => a === b || EVERYWHERE.includes(a) || EVERYWHERE.includes(b);

/** Port 0 is a free one each time. */
function checkPorts(listeners: readonly Listener[]): void {
  for (const [i, one] of listeners.entries()) {
    const other = listeners.slice(0, i).find(({ host, port }) => port === one.port && meet(host, one.host));
    if (other === undefined || one.port === 0) continue;
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `${one.key} and ${other.key} have the same port, ${one.port}.`,
      {
        hint: `Give ${one.key} a port of its own.`,
      },
    );
  }
}

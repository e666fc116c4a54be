/**
 * @file Validates the NATS settings and opens the connection. No error message from this file contains a credential.
 */
import { createSecureContext, type PeerCertificate } from 'node:tls';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { checkHostOrAddress } from '@hypersync/base/server-identity';
import { connect, credsAuthenticator, type NatsConnection, type NodeConnectionOptions } from '@nats-io/transport-node';
import type { NatsOptions } from '../core/types.ts';

/** The server's default `max_payload`. A batch of messages or a page of agents can be almost this large. */
const REQUIRED_MAX_PAYLOAD = 1024 * 1024;

export const invalidOptions = (message: string): HyperSyncError =>
  new HyperSyncError(codes.gatewayOptionsInvalid, message);

/** Returns the error for a failure of NATS. `what` is the start of its message. */
export const unavailable = (what: string, cause: unknown): HyperSyncError =>
  new HyperSyncError(codes.natsUnavailable, `${what}: ${errorFrom(cause).message.replace(/\.$/, '')}.`);

/** Connects to NATS. The connection reconnects by itself for as long as it is open. */
export async function connectTo(options: NatsOptions, timeoutMs: number): Promise<NatsConnection> {
  // The client would fall back to a local server if the list were empty.
  if (!Array.isArray(options.servers) || options.servers.length === 0) throw invalidOptions('No NATS server is named.');
  const urls = options.servers.map(parseServer);
  const servers = urls.map(({ host }) => host);
  const connection = await connect({
    ...credentialsOf(options),
    ...tlsOf(options, urls),
    servers,
    name: 'hypersync-agents',
    timeout: timeoutMs,
    noRandomize: true,
    ignoreClusterUpdates: true,
    ignoreAuthErrorAbort: true,
    maxReconnectAttempts: -1,
    reconnectTimeWait: 250,
    pingInterval: 3000,
    noAsyncTraces: true,
  }).catch((cause: unknown) => {
    throw unavailable(`Cannot connect to NATS at ${servers.join(', ')}`, cause);
  });
  if (connection.info!.max_payload >= REQUIRED_MAX_PAYLOAD) return connection;
  await connection.close();
  throw invalidOptions(`The NATS server must allow payloads of ${REQUIRED_MAX_PAYLOAD} bytes.`);
}

function parseServer(server: string, index: number): URL {
  const url = /^(nats|tls):\/\/[^\s/@?#]+\/?$/.test(server) ? URL.parse(server) : null;
  if (url !== null) return url;
  throw invalidOptions(`NATS server ${index + 1} is not nats://HOST:PORT or tls://HOST:PORT without credentials.`);
}

function credentialsOf({ token, user, password, creds }: NatsOptions): NodeConnectionOptions {
  if ([token, user, creds].filter((given) => given !== undefined).length > 1)
    throw invalidOptions('Only one of a token, a user and a creds file can be used.');
  if ((user === undefined) !== (password === undefined)) throw invalidOptions('A user and a password go together.');
  if (token !== undefined) return { token };
  if (user !== undefined) return { user, pass: password! };
  if (creds === undefined) return {};
  try {
    const authenticator = credsAuthenticator(Buffer.from(`${creds}\n`));
    // This kind of authenticator is synchronous, so it throws here if the file is invalid.
    void authenticator('nonce');
    return { authenticator };
  } catch {
    throw invalidOptions("The creds file does not contain a user's JWT and NKey seed.");
  }
}

function tlsOf({ ca, cert, key }: NatsOptions, urls: readonly URL[]): NodeConnectionOptions {
  if ((cert === undefined) !== (key === undefined)) throw invalidOptions('A client certificate and a key go together.');
  // The client ignores the scheme, and requires TLS only if it has TLS options.
  if (ca === undefined && cert === undefined && urls.every(({ protocol }) => protocol === 'nats:')) return {};
  const files = { ...(ca !== undefined && { ca }), ...(cert !== undefined && { cert, key: key! }) };
  if (ca?.includes('-----BEGIN CERTIFICATE-----') === false) throw invalidOptions('The CA is not a PEM certificate.');
  try {
    createSecureContext(files);
  } catch {
    throw invalidOptions('The client certificate and key are not a matching, unencrypted PEM pair.');
  }
  // For a server named by IP address, the client would check the certificate against "localhost".
  const hosts = urls.map(({ hostname }) => hostname.replaceAll(/[[\]]/g, ''));
  const checkIdentity = (name: string, certificate: PeerCertificate): Error | undefined => {
    const errors = (hosts.includes(name) ? [name] : hosts).map((host) => checkHostOrAddress(host, certificate));
    return errors.includes(undefined) ? undefined : errors[0];
  };
  const tls = { ...files, rejectUnauthorized: true, checkServerIdentity: checkIdentity };
  return { tls };
}

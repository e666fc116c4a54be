import { codes, HyperSyncError } from '@hypersync/base';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { isIP, type Socket } from 'node:net';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { connectTimeout, isTlsFailure, printable, reasonOf, retryAfter } from './failures.ts';
import { http, https, tls } from './node-http.ts';
import { describeProxy, type HttpProxy } from './proxy.ts';

/** The options of {@link openTunnel}. */
export interface TunnelOptions {
  /** The options of the connection to the proxy and of the TLS session inside the tunnel. */
  readonly socket: ConnectionOptions;
  /** The time limit for connecting to the proxy, for its reply and for the TLS handshake, all together. */
  readonly connectMs: number;
  readonly signal: AbortSignal;
}

interface Target {
  readonly host: string;
  readonly port: number;
}

/**
 * Opens a TLS connection to `target` through a proxy's CONNECT tunnel. The proxy support of Node.js is not used,
 * because a tunnel that it is still opening cannot be aborted.
 * @throws HS-1410 if the proxy is unreachable, silent or refuses.
 */
export async function openTunnel(proxy: HttpProxy, target: Target, options: TunnelOptions): Promise<TLSSocket> {
  const deadline = AbortSignal.timeout(options.connectMs);
  const signal = AbortSignal.any([options.signal, deadline]);
  const socket = await requestTunnel(proxy, target, options.socket, signal).catch((thrown: unknown) => {
    throw deadline.aborted ? silentProxy(proxy, options.connectMs) : proxyFailure(proxy, thrown);
  });
  const secure = tls().connect({ ...options.socket, socket, host: target.host, servername: serverName(target.host) });
  try {
    await once(secure, 'secureConnect', { signal });
    return secure;
  } catch (thrown) {
    secure.destroy();
    socket.destroy();
    const route = `${authorityOf(target)} through the proxy ${describeProxy(proxy)}`;
    throw deadline.aborted ? connectTimeout(route, options.connectMs) : thrown;
  }
}

async function requestTunnel(
  proxy: HttpProxy,
  target: Target,
  socketOptions: ConnectionOptions,
  signal: AbortSignal,
): Promise<Socket> {
  const path = authorityOf(target);
  const credentials = proxy.authorization === null ? {} : { 'proxy-authorization': proxy.authorization.reveal() };
  const request = (proxy.secure ? https() : http).request({
    ...socketOptions,
    host: proxy.host,
    port: proxy.port,
    servername: serverName(proxy.host),
    agent: false,
    method: 'CONNECT',
    path,
    headers: { host: path, 'user-agent': 'hypersync', connection: 'keep-alive', ...credentials },
    signal,
  });
  const [response, socket] = (await once(request.end(), 'connect')) as [IncomingMessage, Socket];
  const status = response.statusCode ?? 0;
  if (status >= 200 && status < 300) return socket;
  socket.destroy();
  throw refusal(proxy, target, response);
}

function refusal(proxy: HttpProxy, target: Target, { statusCode: status = 0, headers }: IncomingMessage): Error {
  const temporary = status === 429 || status >= 502;
  return new HyperSyncError(
    codes.proxyRejected,
    `The proxy ${describeProxy(proxy)} refused a connection to ${target.host} with status ${status}.`,
    {
      hint:
        status === 407
          ? credentialsHint(proxy, headers['proxy-authenticate'] ?? 'Basic')
          : `Ask the proxy's administrator to allow ${authorityOf(target)}, or list the host in NO_PROXY if it is reachable directly.`,
      details: { proxy: describeProxy(proxy), status, final: !temporary, retryAfter: retryAfter(headers) },
    },
  );
}

function credentialsHint({ variable, authorization }: HttpProxy, challenge: string): string {
  if (!/\bbasic\b/i.test(challenge)) {
    const scheme = printable(challenge.split(/[\s,]/, 1)[0] ?? '');
    return `The proxy requires ${scheme} authentication, but only Basic is supported. Point ${variable} at a local relay such as Cntlm or Px.`;
  }
  return authorization === null
    ? `The proxy requires credentials. Set ${variable} to http://USER:PASSWORD@HOST:PORT.`
    : `The proxy rejected the credentials in ${variable}. Check them, and write a % in the password as %25.`;
}

function silentProxy(proxy: HttpProxy, connectMs: number): Error {
  return new HyperSyncError(
    codes.proxyRejected,
    `The proxy ${describeProxy(proxy)} did not answer within ${connectMs / 1000} s.`,
    { details: { proxy: describeProxy(proxy), reason: 'ETIMEDOUT', final: false } },
  );
}

function proxyFailure(proxy: HttpProxy, thrown: unknown): Error {
  if (thrown instanceof HyperSyncError) return thrown;
  const reason = reasonOf(thrown);
  const insecure = isTlsFailure(reason);
  const hint = `Check ${proxy.variable}. Most proxies need http:// even for HTTPS sites. If this one uses TLS, set SSL_CERT_FILE to a readable file with its CA.`;
  return new HyperSyncError(codes.proxyRejected, `Cannot connect to the proxy ${describeProxy(proxy)}: ${reason}.`, {
    ...(insecure ? { hint } : {}),
    cause: thrown,
    details: { proxy: describeProxy(proxy), reason, final: insecure || reason === 'ENOTFOUND' },
  });
}

const authorityOf = ({ host, port }: Target): string => `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;

/** Server Name Indication does not allow IP addresses (RFC 6066). An empty name turns it off. */
const serverName = (host: string): string => (isIP(host) === 0 ? host : '');

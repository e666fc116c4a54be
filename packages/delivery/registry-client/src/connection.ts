import type { LookupFunction } from 'node:net';
import { codes, HyperSyncError, LIMITS, systemRandom, type Random } from '@hypersync/base';
import { MAX_TIMER_MS } from '@hypersync/base/duration';
import { splitAddress } from './http/address.ts';
import { createAgents } from './http/agents.ts';
import type { RequestPolicy } from './http/exchange.ts';
import { displayUrl } from './http/failures.ts';
import type { Environment } from './http/proxy.ts';
import { realWait, withRetries, type RetryListener, type RetryPolicy, type Wait } from './retry.ts';
import type { Secret } from './http/secret.ts';
import { memorySink, type Sink } from './http/sink.ts';
import type { TransferTimeouts } from './http/transfer-watch.ts';
import { createTransport, type Transport } from './http/transport.ts';

/** The time limits and retries of requests. Null selects the default. */
export interface NetworkLimits {
  /**
   * The time limit for opening a connection, including a proxy's tunnel and the TLS handshake, in ms.
   * @default 20000
   */
  readonly connectTimeoutMs?: number | null;
  /**
   * The longest time without data on an open connection, in ms.
   * @default 120000
   */
  readonly idleTimeoutMs?: number | null;
  /**
   * How often to retry a transient failure. An attempt that makes progress does not count.
   * @default 4
   */
  readonly retries?: number | null;
}

/** How to reach a registry. */
export interface ConnectionOptions {
  /** The base URL, and then `/@scope` if the registry demands one. Plain HTTP is accepted only for loopback. */
  readonly address: string;
  /** A license or other bearer token, `user:password`, or an `_auth` or `_authToken` line of an .npmrc file. */
  readonly token: Secret | null;
  /** Additional trusted CA certificates, in PEM format. */
  readonly ca?: string;
  readonly signal?: AbortSignal;
  /**
   * The environment from which the proxy and certificate variables are read.
   * @default process.env
   */
  readonly environment?: Environment;
  readonly network?: NetworkLimits;
  readonly onRetry?: RetryListener;
  /** Replaces `dns.lookup`, also for the name of a proxy. */
  readonly lookup?: LookupFunction;
  /** For tests: `random` supplies the jitter, `wait` sleeps between attempts, and `patience` sets the timeouts. */
  readonly random?: Random;
  readonly wait?: Wait;
  readonly patience?: TransferTimeouts;
}

/** A registry's base URL, with the transport and the policies for requests to it. */
export interface Connection {
  readonly base: URL;
  readonly scope: string | null;
  readonly policy: RequestPolicy;
  readonly transport: Transport;
  readonly retry: RetryPolicy;
}

/**
 * Prepares requests to a registry. It opens no socket yet.
 * @throws HS-1405 if the address is not acceptable.
 */
export function createConnection(options: ConnectionOptions): Connection {
  const { token, signal, ca, onRetry, network, environment = process.env } = options;
  const { base, scope } = splitAddress(options.address);
  const connectMs = Math.min(Math.ceil(network?.connectTimeoutMs ?? LIMITS.downloadConnectMs), MAX_TIMER_MS);
  const idleMs = network?.idleTimeoutMs ?? LIMITS.downloadIdleMs;
  const timeouts = options.patience ?? {
    idleMs,
    minBytesPerSecond: LIMITS.downloadMinBytesPerSecond,
    graceMs: Math.max(idleMs, LIMITS.downloadIdleMs),
  };
  const agents = createAgents({ ca, environment, connectMs, signal, lookup: options.lookup });
  const policy = { base, token, agents, timeouts, signal };
  return {
    base,
    scope,
    policy,
    transport: createTransport(policy),
    retry: {
      retries: network?.retries ?? LIMITS.downloadRetries,
      random: options.random ?? systemRandom,
      wait: options.wait ?? realWait,
      signal,
      onRetry,
    },
  };
}

/** Fetches a document of at most `maxBytes`, with retries. */
export function fetchBytes({ transport, retry }: Connection, url: URL, maxBytes: number): Promise<Uint8Array> {
  return withRetries(retry, async () => {
    const sink = memorySink(maxBytes, url);
    await transport.send(url, { accept: 'application/json', sink });
    return sink.bytes();
  });
}

/** Posts a document, with retries. The request must be safe to repeat, and the server must answer 204. */
export function postJson({ transport, retry }: Connection, url: URL, body: Uint8Array): Promise<void> {
  const sink: Sink = {
    begin({ statusCode: status }) {
      if (status === 204) return;
      // A server that answers every path with 200 has stored nothing.
      const message = `${url.host} returned an unexpected status (${status} for ${displayUrl(url)}).`;
      throw new HyperSyncError(codes.unexpectedResponse, message, { details: { status } });
    },
    write: () => {},
  };
  return withRetries(retry, () => transport.send(url, { accept: 'application/json', body, sink }));
}

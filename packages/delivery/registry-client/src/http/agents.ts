import { LIMITS } from '@hypersync/base';
import { checkHostOrAddress } from '@hypersync/base/server-identity';
import type { Agent } from 'node:http';
import type { LookupFunction } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { hostOf, portOf } from './address.ts';
import { trustedContext } from './authorities.ts';
import { connectTimeout } from './failures.ts';
import { http, https } from './node-http.ts';
import { proxyFor, type Environment, type HttpProxy } from './proxy.ts';
import { openTunnel } from './tunnel.ts';

/** The connection pools of one client, with one HTTP agent for each origin. */
export interface Agents {
  /**
   * Returns the keep-alive agent for a URL's origin.
   * @throws HS-1420 if the proxy that applies is malformed or unsupported.
   */
  for(url: URL): Agent;
  /** Closes all connections, including those that are still being opened. */
  close(): void;
}

interface AgentOptions {
  /** Additional trusted CA certificates, in PEM format. */
  readonly ca: string | undefined;
  readonly environment: Environment;
  /** The time limit for opening a connection: name resolution, TCP, a proxy's tunnel and the TLS handshake. */
  readonly connectMs: number;
  readonly signal: AbortSignal | undefined;
  readonly lookup?: LookupFunction | undefined;
  /** The number of connections to one origin, beyond which requests wait. @default LIMITS.downloadParallel */
  readonly maxSockets?: number;
}

/** Node.js abandons each address of a host after 250 ms by default, which is too soon on satellite and VPN links. */
const DIALING = { autoSelectFamilyAttemptTimeout: 2000 };

/** Creates connection pools that apply the proxy variables, the trusted CAs and the time limit for connecting. */
export function createAgents({ ca, environment, connectMs, signal, lookup, maxSockets }: AgentOptions): Agents {
  const pool = { keepAlive: true, maxSockets: maxSockets ?? LIMITS.downloadParallel, scheduling: 'lifo' } as const;
  const dialing = { ...DIALING, ...(lookup && { lookup }) };
  const agents = new Map<string, Agent>();
  const closed = new AbortController();
  const ended = signal === undefined ? closed.signal : AbortSignal.any([signal, closed.signal]);

  const create = (url: URL): Agent => {
    if (url.protocol === 'http:') return limitConnecting(new http.Agent({ ...pool, ...dialing }), url, connectMs);
    const proxy = proxyFor(url, environment);
    // The connection carries the license, so NODE_TLS_REJECT_UNAUTHORIZED must not turn verification off.
    const socket = {
      ...dialing,
      rejectUnauthorized: true,
      checkServerIdentity: checkHostOrAddress,
      secureContext: trustedContext(ca, environment),
    };
    const agent = new (https().Agent)({ ...pool, ...socket });
    return proxy === null ? limitConnecting(agent, url, connectMs) : throughProxy(agent, url, proxy, socket);
  };

  const throughProxy = (agent: Agent, url: URL, proxy: HttpProxy, socket: ConnectionOptions): Agent => {
    const target = { host: hostOf(url), port: portOf(url) };
    agent.createConnection = (_, created) => {
      openTunnel(proxy, target, { socket, connectMs, signal: ended }).then(
        (tunnel) => created?.(null, tunnel),
        (error: Error) => (created as (error: Error) => void)(error),
      );
      return undefined;
    };
    return agent;
  };

  return {
    for(url) {
      const agent = agents.get(url.origin) ?? create(url);
      agents.set(url.origin, agent);
      return agent;
    },
    close() {
      closed.abort();
      for (const agent of agents.values()) agent.destroy();
    },
  };
}

/** Returns the event by which a new socket announces that it is ready for a request. */
export const readyEvent = (url: URL): string => (url.protocol === 'https:' ? 'secureConnect' : 'connect');

function limitConnecting(agent: Agent, url: URL, connectMs: number): Agent {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, created) => {
    const socket = connect(options, created);
    const timer = setTimeout(() => socket?.destroy(connectTimeout(url.host, connectMs)), connectMs);
    for (const event of [readyEvent(url), 'close']) socket?.once(event, () => clearTimeout(timer));
    return socket;
  };
  return agent;
}

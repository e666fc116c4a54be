import { LIMITS } from '@hypersync/base';
import type { Agent } from 'node:http';
import { isLoopback } from './address.ts';
import { http, https, tls } from './node-http.ts';

export interface Agents {
  /**
   * Returns the agent for a URL. Loopback never uses a proxy, which would send the license off the machine in
   * plaintext.
   */
  for(url: URL): Agent;
  close(): void;
}

export interface AgentOptions {
  /** Additional trusted CA certificates, in PEM format. */
  readonly ca?: string | undefined;
  /** The environment from which HTTPS_PROXY and NO_PROXY are read, in upper or lower case. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** Creates keep-alive agents on demand for loopback HTTP, direct HTTPS and proxied HTTPS. */
export function createAgents({ ca, environment }: AgentOptions): Agents {
  const pool = { keepAlive: true, maxSockets: LIMITS.downloadParallel, scheduling: 'lifo' as const };
  const made: Agent[] = [];
  const once = (make: () => Agent): (() => Agent) => {
    let agent: Agent | null = null;
    return () => {
      if (agent === null) made.push((agent = make()));
      return agent;
    };
  };
  const trust = (): TlsOptions => tlsOptions(ca);
  const plain = once(() => new http.Agent(pool));
  const direct = once(() => new (https().Agent)({ ...pool, ...trust() }));
  const proxied = once(() => new (https().Agent)({ ...pool, ...trust(), proxyEnv: proxySettings(environment) }));
  return {
    for: (url) => (url.protocol === 'http:' ? plain() : isLoopback(url.hostname) ? direct() : proxied()),
    close: () => {
      for (const agent of made) agent.destroy();
    },
  };
}

interface TlsOptions {
  readonly rejectUnauthorized: true;
  readonly ca?: string[];
}

/**
 * Returns TLS options that always verify certificates, even if NODE_TLS_REJECT_UNAUTHORIZED is set, because the
 * connection carries the license.
 * @param ca PEM certificates to trust in addition to the Node.js defaults.
 */
export function tlsOptions(ca: string | undefined): TlsOptions {
  const authorities = ca === undefined ? {} : { ca: [...tls().getCACertificates('default'), ca] };
  return { rejectUnauthorized: true, ...authorities };
}

export function proxySettings(environment: AgentOptions['environment']): Record<string, string> {
  const https =
    environment['https_proxy'] ?? environment['HTTPS_PROXY'] ?? environment['all_proxy'] ?? environment['ALL_PROXY'];
  const none = environment['no_proxy'] ?? environment['NO_PROXY'];
  return {
    ...(https === undefined || https === '' ? {} : { HTTPS_PROXY: https }),
    ...(none === undefined || none === '' ? {} : { NO_PROXY: none }),
  };
}

import type { Agent } from 'node:http';
import type { Agents } from './http.ts';

interface ConnectionOptions {
  readonly agent: Agent;
  readonly proxyOptions: { readonly host: string; readonly port: number };
}

/**
 * Returns the options with which a client of Azure's libraries connects through our agent for `url`. An agent takes
 * precedence over `proxyOptions`, which only keep the libraries from parsing the proxy variables by their own rules.
 */
export function connectionOptions(agents: Agents, url: string): ConnectionOptions {
  return { agent: agents.for(new URL(url)), proxyOptions: { host: 'http://unused.invalid', port: 1 } };
}

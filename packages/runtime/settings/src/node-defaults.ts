/** @file Defaults of node settings that depend on other settings. They hold however the configuration was made. */
import type { NodeConfigurationFile } from './node-configuration-file.ts';

/** The distance of each service's default port from the peer port. `hypersync certs` uses the same offsets. */
export const PORT_OFFSETS = { client_address: 100, api_address: 1000 } as const;

const HIGHEST_PORT = 65_535;

/**
 * Whether the REST API serves callers without credentials. The operator must have asked for that, with `open_api` or by
 * turning TLS off, and it is possible only on loopback and without a token file.
 */
export function isApiOpen({ api_address: address, security }: NodeConfigurationFile['consensus']): boolean {
  if (address === 'off' || security.api_tokens_file !== undefined) return false;
  return !security.tls_enabled || (security.open_api === true && (address === undefined || isLoopback(address)));
}

/**
 * Returns the loopback address `offset` ports above the peer listener, in the same address family. Returns null if
 * there is no such port, or one of the `taken` addresses uses it.
 */
export function loopbackBeside(bindAddress: string, offset: number, taken: readonly string[]): string | null {
  const host = bindAddress.slice(0, bindAddress.lastIndexOf(':'));
  const port = portOf(bindAddress) + offset;
  if (port === offset || port > HIGHEST_PORT || taken.some((address) => portOf(address) === port)) return null;
  // Nodes that share a machine may differ only in their loopback address.
  if (/^127(\.\d+){3}$/.test(host)) return `${host}:${port}`;
  return `${host.startsWith('[') ? '[::1]' : '127.0.0.1'}:${port}`;
}

/** Whether a `host:port` is on this machine's loopback interface. */
export const isLoopback = (address: string): boolean => /^(localhost|127(\.\d+){3}|\[::1\]):/i.test(address);

const portOf = (address: string): number => Number(address.slice(address.lastIndexOf(':') + 1));

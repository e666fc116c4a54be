import { BlockList, isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { codes, HyperSyncError } from '@hypersync/base';

/** A parsed `host:port`. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/**
 * Parses `host:port` or `[::1]:port`.
 * @throws HS-2201 for any other form.
 */
export function parseAddress(address: string): HostPort {
  const parsed = splitAddress(address);
  if (parsed !== null) return parsed;
  throw new HyperSyncError(codes.invalidAddress, `The address "${address}" is not of the form host:port.`);
}

/** Parses `host:port` or `[::1]:port`; null for any other form. */
export function splitAddress(address: string): HostPort | null {
  const [, v6, name, digits] = /^(?:\[([0-9a-f:.]+)\]|([^\s:/[\]]+)):(\d{1,5})$/i.exec(address) ?? [];
  const host = v6 ?? name;
  const port = Number(digits);
  return host === undefined || port > 65_535 ? null : { host, port };
}

/** Returns a host name as in certificates and SNI: in lower case, without a final dot. Null for an IP address. */
export function dnsNameOf(host: string): string | null {
  return isIP(host) === 0 ? host.toLowerCase().replace(/\.$/, '') : null;
}

/**
 * Parses a listen address.
 * @throws HS-2201 if it is invalid, HS-2203 for plaintext on a non-loopback address.
 */
export function listenAddress(address: string, hasTls: boolean): HostPort {
  const wanted = parseAddress(address);
  if (!hasTls) assertLoopback(wanted);
  return { ...wanted, host: bindableHost(wanted.host) };
}

/** Returns the host to bind. `::` accepts IPv6 and IPv4, and becomes `0.0.0.0` on a machine without IPv6. */
export function bindableHost(host: string, addresses = ownAddresses): string {
  return host === '::' && hasOnly(4, addresses()) ? '0.0.0.0' : host;
}

/** Returns `127.0.0.1`, or `::1` on a machine without IPv4. */
export function loopbackHost(addresses = ownAddresses): string {
  return hasOnly(6, addresses()) ? '::1' : '127.0.0.1';
}

function hasOnly(family: 4 | 6, addresses: readonly string[]): boolean {
  return addresses.length > 0 && addresses.every((address) => isIP(address) === family);
}

/** Returns this machine's IP addresses, or none if a sandbox forbids listing them. */
function ownAddresses(): readonly string[] {
  try {
    return Object.values(networkInterfaces()).flatMap((entries = []) => entries.map(({ address }) => address));
  } catch {
    // Sandboxes deny the call with various errors. Without addresses, callers use their defaults.
    return [];
  }
}

/** Formats an address as `host:port`, with brackets around an IPv6 address. */
export function formatAddress({ host, port }: HostPort): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Returns where a caller listens, from the address that it claims to have bound. Only the claimed port is used, so that
 * the caller cannot direct this node at another machine.
 */
export function listenerOf(bound: string, caller: string | undefined): string | null {
  const named = splitAddress(bound);
  if (named === null || caller === undefined) return null;
  const host = caller.replace(/^::ffff:(?=\d+\.)/, '');
  return formatAddress(isLoopback(host) && isLoopback(named.host) ? named : { host, port: named.port });
}

const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8, 'ipv4');
loopback.addAddress('::1', 'ipv6');

/** Whether the host is a loopback address or `localhost`. */
export function isLoopback(host: string): boolean {
  return isIP(host) === 0 ? host === 'localhost' : loopback.check(host, isIP(host) === 6 ? 'ipv6' : 'ipv4');
}

/**
 * Checks that plaintext is allowed for an address.
 * @throws HS-2203 unless the host is a loopback address or `localhost`.
 */
export function assertLoopback({ host }: HostPort): void {
  if (!isLoopback(host))
    throw new HyperSyncError(codes.plaintextRejected, `TLS is required because ${host} is not a loopback address.`);
}

import { BlockList, isIP } from 'node:net';
import { codes, HyperSyncError } from '@hypersync/base';

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/**
 * Parses `host:port` or `[::1]:port`.
 * @throws HS-2201 for any other form.
 */
export function parseAddress(address: string): HostPort {
  const [, v6, name, digits] = /^(?:\[([0-9a-f:.]+)\]|([^\s:/[\]]+)):(\d{1,5})$/i.exec(address) ?? [];
  const host = v6 ?? name;
  const port = Number(digits);
  if (host === undefined || port > 65_535)
    throw new HyperSyncError(codes.invalidAddress, `The address "${address}" is not of the form host:port.`);
  return { host, port };
}

/**
 * Parses a listen address.
 * @throws HS-2201 if it is invalid, HS-2203 for plaintext on a non-loopback address.
 */
export function listenAddress(address: string, hasTls: boolean): HostPort {
  const wanted = parseAddress(address);
  if (!hasTls) assertLoopback(wanted);
  return wanted;
}

export function formatAddress({ host, port }: HostPort): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;
}

const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8, 'ipv4');
loopback.addAddress('::1', 'ipv6');

/** @throws HS-2203 unless the host is a loopback address or `localhost`. */
export function assertLoopback({ host }: HostPort): void {
  const local = isIP(host) === 0 ? host === 'localhost' : loopback.check(host, isIP(host) === 6 ? 'ipv6' : 'ipv4');
  if (!local)
    throw new HyperSyncError(codes.plaintextRejected, `TLS is required because ${host} is not a loopback address.`);
}

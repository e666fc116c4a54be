import { BlockList, isIP } from 'node:net';
import { codes, HyperSyncError } from '@hypersync/base';

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** `host:port`, `[::1]:port`. Throws HS-2201. */
export function parseAddress(address: string): HostPort {
  const [, v6, name, digits] = /^(?:\[([0-9a-f:.]+)\]|([^\s:/[\]]+)):(\d{1,5})$/i.exec(address) ?? [];
  const host = v6 ?? name;
  const port = Number(digits);
  if (host === undefined || port > 65_535)
    throw new HyperSyncError(codes.invalidAddress, `"${address}" is no host:port.`);
  return { host, port };
}

/** Where to listen. Throws HS-2201, and HS-2203 for plain text beyond loopback. */
export function listenAddress(address: string, hasTls: boolean): HostPort {
  const wanted = parseAddress(address);
  if (!hasTls) demandLoopback(wanted);
  return wanted;
}

export function formatAddress({ host, port }: HostPort): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;
}

const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8, 'ipv4');
loopback.addAddress('::1', 'ipv6');

/** Throws HS-2203 unless nothing sent there leaves the machine. */
export function demandLoopback({ host }: HostPort): void {
  const local = isIP(host) === 0 ? host === 'localhost' : loopback.check(host, isIP(host) === 6 ? 'ipv6' : 'ipv4');
  if (!local)
    throw new HyperSyncError(codes.plaintextRejected, `${host} is not of the loopback interface, and there is no TLS.`);
}

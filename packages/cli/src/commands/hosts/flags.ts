/** @file Parses the flags of the commands that set up hosts, and chooses their defaults. */
import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { durationFlag } from '@hypersync/base/duration-flag';
import { parseDuration } from '@hypersync/base/duration';
import { routeTable } from '@hypersync/base/platform';
import { isName } from '@hypersync/enrollment';
import { API_PORT_OFFSET } from '@hypersync/enrollment/ports';
import { ISSUER_PORT_OFFSET } from '@hypersync/enrollment/ports';
import { formatAddress, splitAddress } from '@hypersync/network';
import { usageError } from '../../context.ts';

export interface NodeIdentityFlags {
  readonly name?: string;
  readonly address?: string;
  readonly dryRun?: boolean;
}

/** The default port on which a node listens for its peers. */
export const PEER_PORT = 7000;
/** The default port of the issuer. */
export const ISSUER_PORT = PEER_PORT + ISSUER_PORT_OFFSET;

/** Parses a duration flag into milliseconds. The limits are durations too, such as `1h`. */
export function lifetimeFlag(text: string, flag: string, least: string, most: string): number {
  return durationFlag(text, flag, { unit: 'ms', least: parseDuration(least)!, most: parseDuration(most)! });
}

/** Renewal is tried every hour, so a certificate must last much longer than that. */
export function certificateLifetime(text = '365d'): number {
  return lifetimeFlag(text, '--certificate-lifetime', '1d', '1825d');
}

/** Returns a name if it is valid, and otherwise throws a usage error that starts with `what`. */
export function checkedName(name: string, what: string): string {
  if (isName(name)) return name;
  throw usageError(
    `${what} ${JSON.stringify(String(name).slice(0, 80))} is not a valid name.`,
    'Use up to 64 of a-z 0-9 . _ -, starting with a letter or a digit.',
  );
}

/** Returns the flag, or else the first label of the host name. A host without a name of its own is named by address. */
export function nodeName(flag: string | undefined, address: string, host = hostname()): string {
  if (flag !== undefined) return checkedName(flag, '--name');
  const cleaned = (text: string): string =>
    text
      .toLowerCase()
      .replaceAll(/[^a-z0-9_-]+/g, '-')
      .slice(0, 64);
  const label = cleaned(host.split('.')[0]!);
  return isName(label) && label !== 'localhost' ? label : cleaned(`node-${splitAddress(address)!.host}`);
}

/** Parses `host`, `host:port` or an IPv6 address with or without brackets. */
export function addressFlag(text: string, defaultPort: number, flag = '--address'): string {
  const bare = text.replace(/^\[(.*)\]$/, '$1');
  const parsed = isIP(bare) === 6 || !text.includes(':') ? { host: bare, port: defaultPort } : splitAddress(text);
  const isHost = (host: string): boolean =>
    isIP(host) === 0 ? /^(?![\d.]+$)[a-z0-9][a-z0-9.-]{0,252}$/i.test(host) : !/^(0\.0\.0\.0|[:0]+)$|%/.test(host);
  if (parsed !== null && isHost(parsed.host) && parsed.port >= 1024 && parsed.port + API_PORT_OFFSET <= 65_535)
    return formatAddress({ host: parsed.host.toLowerCase(), port: parsed.port });
  throw usageError(
    `${flag} ${JSON.stringify(text.slice(0, 80))} is not an address at which other hosts can connect.`,
    `Pass a host name or an IP address, and optionally a port from 1024 to ${65_535 - API_PORT_OFFSET}, as in 10.0.0.1:${defaultPort}.`,
  );
}

/** Bridges of container engines and hypervisors, which other hosts cannot reach. */
const PRIVATE_INTERFACE = /^(docker|br-|virbr|veth|cni|podman|lxc|lxd|flannel|cali|kube)/;

/** Returns the address of the interface with the default route, or else of the first one that other hosts may reach. */
export function defaultHost(interfaces = networkInterfaces(), routes = routeTable()): string {
  const [routed] = routes
    .split('\n')
    .map((line) => line.split(/\s+/))
    .filter(([, destination, , , , , , mask]) => destination === '00000000' && mask === '00000000')
    .toSorted((a, b) => Number(a[6]) - Number(b[6]))
    .map(([name]) => name);
  const rank = (name: string, family: string): number => 2 * Number(name !== routed) + Number(family !== 'IPv4');
  const [best] = Object.entries(interfaces)
    .filter(([name]) => name === routed || !PRIVATE_INTERFACE.test(name))
    .flatMap(([name, entries = []]) => entries.map((entry) => ({ ...entry, rank: rank(name, entry.family) })))
    .filter(({ internal, address }) => !internal && !/^(169\.254\.|fe80:)/i.test(address))
    .toSorted((a, b) => a.rank - b.rank);
  if (best !== undefined) return best.address;
  throw usageError('This host has no network address yet.', 'Wait until it has one, or pass --address HOST.');
}

/** Throws a usage error if `--ca-hash` is given and malformed. */
export function checkCaHash(flag: string | undefined): void {
  if (flag !== undefined && !/^sha256:[0-9a-f]{64}$/.test(flag))
    throw usageError('--ca-hash must be sha256: and 64 hex digits, as hypersync issuer status prints it.');
}

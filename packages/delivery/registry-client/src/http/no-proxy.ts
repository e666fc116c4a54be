import { BlockList, isIP } from 'node:net';
import { hostOf, portOf } from './address.ts';

/**
 * Checks whether a NO_PROXY list exempts a URL from the proxy. Entries are separated by commas or spaces. An entry is
 * `*`, a domain that also covers its subdomains, an IP address or a CIDR range. A domain or address may have a port.
 * As in curl, host names are not resolved for the comparison.
 */
export function isExempt(list: string, url: URL): boolean {
  const host = hostOf(url).replace(/\.$/, '');
  return list
    .toLowerCase()
    .split(/[\s,]+/)
    .some((entry) => {
      const { pattern, port } = splitPort(entry);
      if (port !== null && port !== portOf(url)) return false;
      return pattern === '*' || (isIP(host) === 0 ? coversName(pattern, host) : coversAddress(pattern, host));
    });
}

function splitPort(entry: string): { readonly pattern: string; readonly port: number | null } {
  // An IPv6 address can have a port only if it is in brackets.
  const match = /^(\[.+\]|[^:]+):(\d+)$/.exec(entry);
  return { pattern: (match?.[1] ?? entry).replaceAll(/[[\]]/g, ''), port: match === null ? null : Number(match[2]) };
}

function coversName(pattern: string, host: string): boolean {
  const domain = pattern.replace(/^\*?\./, '').replace(/\.$/, '');
  return domain !== '' && (host === domain || host.endsWith(`.${domain}`));
}

function coversAddress(pattern: string, host: string): boolean {
  const [, network = '', length] = /^([^/]+)(?:\/(\d+))?$/.exec(pattern) ?? [];
  if (isIP(network) !== isIP(host)) return false;
  const [family, bits] = isIP(host) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  const prefix = Number(length ?? bits);
  if (prefix > bits) return false;
  const range = new BlockList();
  range.addSubnet(network, prefix, family);
  return range.check(host, family);
}

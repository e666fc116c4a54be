/** @file The address at which a node tells etcd clients to reach it. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { formatAddress, loopbackHost, parseAddress, type Credentials } from '@hypersync/network';

/** The settings from which the advertised address is derived. */
export interface AddressSources {
  /** The `host:port` that `MemberList` reports for this node. By default it follows from the listener's address. */
  readonly advertisedAddress?: string;
  /** The `host:port` at which members reach this node. Its host replaces a wildcard in the listener's address. */
  readonly peerAddress?: string;
  readonly credentials?: Credentials | undefined;
}

const WILDCARDS: readonly string[] = ['0.0.0.0', '::'];

/** Returns the `host:port` to advertise for a listener that is bound to `bound`. */
export function advertisedAddressOf(bound: string, sources: AddressSources): string {
  if (sources.advertisedAddress !== undefined) return sources.advertisedAddress;
  const { host, port } = parseAddress(bound);
  return formatAddress({ host: WILDCARDS.includes(host) ? ownHost(sources) : host, port });
}

/** Whether a client that verifies host names accepts the certificate at this `host:port`. */
export function isCertifiedFor(address: string, { certificate }: Credentials): boolean {
  const { host } = parseAddress(address);
  const parsed = new X509Certificate(certificate);
  return (isIP(host) === 0 ? parsed.checkHost(host, { subject: 'never' }) : parsed.checkIP(host)) !== undefined;
}

/**
 * Returns this node's host name, and prefers a name in its certificate. A node that discovers its peers has no peer
 * address, so the certificate is its only source.
 */
function ownHost({ peerAddress, credentials }: AddressSources): string {
  const peerHost = peerAddress === undefined ? undefined : parseAddress(peerAddress).host;
  if (credentials === undefined || (peerAddress !== undefined && isCertifiedFor(peerAddress, credentials)))
    return peerHost ?? loopbackHost();
  const names = new X509Certificate(credentials.certificate).subjectAltName?.split(', ') ?? [];
  const hostsOf = (form: RegExp): string[] => names.flatMap((name) => form.exec(name)?.[1] ?? []);
  // The longest name is the most qualified one, which resolves from the most places.
  const [dnsName] = hostsOf(/^DNS:([\w.-]+)$/).sort((a, b) => b.length - a.length);
  return dnsName ?? hostsOf(/^IP Address:(.+)$/)[0] ?? peerHost ?? loopbackHost();
}

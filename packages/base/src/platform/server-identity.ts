import { X509Certificate } from 'node:crypto';
import { isIPv6 } from 'node:net';
import type { PeerCertificate } from 'node:tls';

/** A `checkServerIdentity` that also accepts a certificate for an IPv6 address, which Node.js 26.3.1 to 26.5 refuse. */
export function checkHostOrAddress(host: string, certificate: PeerCertificate): Error | undefined {
  const hasAddress = isIPv6(host) && new X509Certificate(certificate.raw).checkIP(host) !== undefined;
  // Importing node:tls would slow down the start of the installer.
  return hasAddress ? undefined : process.getBuiltinModule('node:tls').checkServerIdentity(host, certificate);
}

import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';

/** A `checkServerIdentity` that also accepts a certificate for an IPv6 address, which Node.js 26.3.1 to 26.5 refuse. */
export function checkHostOrAddress(host: string, certificate: PeerCertificate): Error | undefined {
  const hasAddress = isIP(host) !== 0 && new X509Certificate(certificate.raw).checkIP(host) !== undefined;
  return hasAddress ? undefined : checkServerIdentity(host, certificate);
}

import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { describeNode, nodeOf } from './identity.ts';

/** TLS credentials as PEM. `ca` may contain several CAs, and `certificate` may include intermediates. */
export interface Credentials {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

/** A client's credentials: the cluster's CA, and optionally a client certificate. */
export type ClientCredentials = Credentials | Pick<Credentials, 'ca'>;

/**
 * Returns the `node:tls` options for either side of a connection.
 * @throws HS-2202 for invalid credentials.
 */
export function tlsOptions(credentials: ClientCredentials): SecureContextOptions {
  const own = 'key' in credentials ? { cert: credentials.certificate, key: credentials.key } : {};
  const options: SecureContextOptions = { ca: credentials.ca, ...own, minVersion: 'TLSv1.3' };
  try {
    assertCaCertificates(credentials.ca);
    createSecureContext(options);
    return options;
  } catch (cause) {
    throw new HyperSyncError(
      codes.invalidCredentials,
      `The TLS credentials are invalid: ${(cause as Error).message}.`,
      {
        cause,
      },
    );
  }
}

/**
 * Checks that `ca` has at least one certificate and that all of them parse. Node.js skips unparsable entries, and for
 * an empty string it trusts the public root CAs.
 */
function assertCaCertificates(ca: string): void {
  const blocks = ca.split(/(?=-----BEGIN )/).filter((block) => /^-----BEGIN [A-Z ]*CERTIFICATE-/.test(block));
  if (blocks.map((block) => new X509Certificate(block)).length === 0)
    throw new RangeError('ca contains no certificate');
}

/**
 * Returns the `node:tls` options for a member.
 * @throws HS-2202 if the credentials are invalid or the certificate does not name `self`.
 */
export function memberTlsOptions(self: NodeId, credentials: Credentials): SecureContextOptions {
  const options = tlsOptions(credentials);
  const named = nodeOf(new X509Certificate(credentials.certificate).subjectAltName);
  if (named !== self) {
    throw new HyperSyncError(
      codes.invalidCredentials,
      `The certificate was issued to ${describeNode(named)}, not to node "${self}".`,
    );
  }
  return options;
}

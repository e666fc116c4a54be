import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { nodeOf } from './identity.ts';

/** PEM texts. `ca` may hold several authorities, `certificate` those between it and the authority. */
export interface Credentials {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

/** Who trusts a cluster's authority, and may have a certificate of it. */
export type ClientCredentials = Credentials | Pick<Credentials, 'ca'>;

/** What `node:tls` needs for either side of a connection. Throws HS-2202. */
export function tlsOptions(credentials: ClientCredentials): SecureContextOptions {
  const own = 'key' in credentials ? { cert: credentials.certificate, key: credentials.key } : {};
  const options: SecureContextOptions = { ca: credentials.ca, ...own, minVersion: 'TLSv1.3' };
  try {
    demandAuthorities(credentials.ca);
    createSecureContext(options);
    return options;
  } catch (cause) {
    throw new HyperSyncError(codes.invalidCredentials, `The credentials cannot be used: ${(cause as Error).message}.`, {
      cause,
    });
  }
}

/** Node passes over what it cannot read, and in place of no text at all it trusts the authorities of the whole web. */
function demandAuthorities(ca: string): void {
  const blocks = ca.split(/(?=-----BEGIN )/).filter((block) => /^-----BEGIN [A-Z ]*CERTIFICATE-/.test(block));
  if (blocks.map((block) => new X509Certificate(block)).length === 0) throw new RangeError('ca holds no certificate');
}

/** The same for a member, whose certificate must name it. Throws HS-2202. */
export function memberTlsOptions(self: NodeId, credentials: Credentials): SecureContextOptions {
  const options = tlsOptions(credentials);
  const named = nodeOf(new X509Certificate(credentials.certificate).subjectAltName);
  if (named !== self) {
    throw new HyperSyncError(
      codes.invalidCredentials,
      `The certificate was issued to ${named ?? 'no node'}, not to ${self}.`,
    );
  }
  return options;
}

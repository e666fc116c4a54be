import { constants, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { trustAnchors } from './chain.ts';
import { identifyMember } from './member-identity.ts';

/** TLS credentials as PEM. `ca` may contain several CAs, and `certificate` may include intermediates. */
export interface Credentials {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

/** A client's credentials: the cluster's CA, and optionally a client certificate. */
export type ClientCredentials = Credentials | Pick<Credentials, 'ca'>;

/** The TLS option that disables session resumption, which would skip the verification of the certificate's chain. */
export const NO_RESUMPTION: number = constants.SSL_OP_NO_TICKET;

/** Creates HS-2203 for options that have neither credentials nor `insecure`. */
export function plaintextNotEnabled(): HyperSyncError {
  return new HyperSyncError(
    codes.plaintextRejected,
    'No TLS credentials were given, and plaintext was not enabled with `insecure`.',
  );
}
/**
 * Returns the `node:tls` options for either side of a connection.
 * @throws HS-2202 for invalid credentials.
 */
export function tlsOptions(credentials: ClientCredentials): SecureContextOptions {
  const own = 'key' in credentials ? { cert: credentials.certificate, key: credentials.key } : {};
  try {
    const options: SecureContextOptions = {
      ca: trustAnchors(credentials.ca),
      ...own,
      minVersion: 'TLSv1.3',
      secureOptions: NO_RESUMPTION,
    };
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
 * Returns the `node:tls` options for a member.
 * @param address The member's `host:port`, in case the certificate identifies it by that host name.
 * @throws HS-2202 if the credentials are invalid or the certificate does not name `self`.
 */
export function memberTlsOptions(self: NodeId, credentials: Credentials, address = ''): SecureContextOptions {
  const options = tlsOptions(credentials);
  const own = new X509Certificate(credentials.certificate).toLegacyObject();
  const { id, description } = identifyMember(own, { self, members: [{ id: self, address }] }, own);
  if (id === self) return options;
  throw new HyperSyncError(codes.invalidCredentials, `The certificate names ${description}, not node "${self}".`);
}

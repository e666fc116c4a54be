import { duplexPair } from 'node:stream';
import { connect, createServer, type TLSSocket } from 'node:tls';
import type { CredentialSources } from './check-credentials.ts';
import { invalidCredentials } from './credential-file.ts';
import { tlsOptions, type Credentials } from './credentials.ts';

/**
 * Runs a mutual TLS handshake in memory, with the same credentials on both sides. It finds what `checkCredentials`
 * leaves to OpenSSL, such as violated path length or name constraints.
 * @throws HS-2202 with OpenSSL's reason.
 */
export async function tryHandshake(credentials: Credentials, sources: CredentialSources): Promise<void> {
  const options = { ...tlsOptions(credentials), rejectUnauthorized: false };
  const [near, far] = duplexPair();
  const server = createServer({ ...options, requestCert: true });
  const client = connect({ ...options, socket: near, checkServerIdentity: () => undefined });
  const problem = await new Promise<unknown>((resolve) => {
    client.on('error', resolve);
    server.on('tlsClientError', resolve).once('secureConnection', (accepted: TLSSocket) => {
      accepted.on('error', resolve);
      resolve(client.authorizationError ?? accepted.authorizationError);
    });
    server.emit('connection', far);
  });
  client.destroy();
  far.destroy();
  if (problem == null) return;
  // Node.js reports a failed verification as a code, not as an error.
  const reason = problem instanceof Error ? problem.message : (problem as string);
  throw invalidCredentials(
    `The certificate in ${sources.certificate} fails a TLS handshake with the CA in ${sources.ca}: ${reason}.`,
    'Have it issued again within the constraints of the CA. openssl verify -CAfile <ca_file> -untrusted <cert_file> <cert_file> shows the details.',
  );
}

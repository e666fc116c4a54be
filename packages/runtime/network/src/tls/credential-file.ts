import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import { sentence, site, steps } from '@hypersync/base/steps';
import { certificatesIn, quotedName } from './chain.ts';

/** PEM text, and where it came from. */
export interface CredentialFile {
  readonly pem: string;
  readonly source: string;
}

/** Creates HS-2202. */
export function invalidCredentials(message: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.invalidCredentials, message, { hint });
}

/**
 * Parses the certificates of a file.
 * @throws HS-2202 if the file has no certificate or a damaged one.
 */
export function readCertificates({ pem, source }: CredentialFile): ReturnType<typeof certificatesIn> {
  try {
    return certificatesIn(pem);
  } catch (cause) {
    throw invalidCredentials(
      `${source} contains ${cause instanceof RangeError ? 'no certificate in PEM format' : 'a damaged certificate'}.`,
      'Check that it is the right file and that it is complete. A PEM certificate starts with -----BEGIN CERTIFICATE-----.',
    );
  }
}

/**
 * Parses the private key of a file.
 * @throws HS-2202 if the file has no usable private key.
 */
export function readPrivateKey({ pem, source }: CredentialFile): KeyObject {
  if (/^-----BEGIN ENCRYPTED |^Proc-Type: 4,ENCRYPTED/m.test(pem))
    throw invalidCredentials(
      `The private key in ${source} is encrypted.`,
      'Write a copy without the passphrase: openssl pkey -in encrypted.key -out plain.key',
    );
  try {
    return createPrivateKey(pem);
  } catch {
    throw invalidCredentials(
      `${source} contains no valid private key in PEM format.`,
      'Check that it is the right file and that it is complete. PKCS#1, SEC1 and PKCS#8 keys are accepted.',
    );
  }
}

/** Names a certificate at the start of a sentence. */
export function describeCertificate({ ca, subject }: X509Certificate, source: string): string {
  return ca ? `The CA certificate ${quotedName(subject)} in ${source}` : `The certificate in ${source}`;
}

/**
 * Checks that a certificate has not expired.
 * @throws HS-2202 with the step that renews it, if it has.
 */
export function assertNotExpired(certificate: X509Certificate, source: string, now: number): void {
  if (now <= certificate.validToDate.getTime()) return;
  throw invalidCredentials(
    `${describeCertificate(certificate, source)} expired on ${certificate.validToDate.toISOString()}.`,
    renewalOf(certificate),
  );
}

function renewalOf({ ca, subjectAltName = '' }: X509Certificate): string {
  const clock = 'If it should still be valid, check the clock of this machine.';
  if (ca)
    return site().kind === 'enrolled'
      ? `Replace the CA with sudo hypersync issuer start --new-ca. ${clock}`
      : "Replace it with the CA's current certificate.";
  if (subjectAltName.includes('urn:hypersync:node:')) return `${sentence(steps().renewMember)} ${clock}`;
  // A client's host does not show how the cluster is run.
  return `Renew it with your CA: with hypersync clients renew DIRECTORY in a cluster from hypersync init, or else as it was issued. ${clock}`;
}

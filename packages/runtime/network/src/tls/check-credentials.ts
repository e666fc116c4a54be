import type { X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { canIssue, certificatesIn, chainOf, isIssuedBy, quotedName } from './chain.ts';
import {
  assertNotExpired,
  describeCertificate,
  invalidCredentials,
  readCertificates,
  readPrivateKey,
} from './credential-file.ts';
import type { Credentials } from './credentials.ts';
import { nodeUri } from './identity.ts';
import { identifyMember, KEY_PURPOSES, type Roster } from './member-identity.ts';

/** The paths of the files that credentials were read from. */
export type CredentialSources = Readonly<Record<keyof Credentials, string>>;

/**
 * Checks a member's credentials as its peers will: format, key, chain, dates, key usage and identity.
 * @throws HS-2202 with the file and the cause.
 */
export function checkCredentials(
  credentials: Credentials,
  { sources, roster, now }: { readonly sources: CredentialSources; readonly roster: Roster; readonly now: number },
): void {
  const trusted = readCertificates({ pem: credentials.ca, source: sources.ca });
  const [leaf, ...intermediates] = readCertificates({ pem: credentials.certificate, source: sources.certificate });
  const key = readPrivateKey({ pem: credentials.key, source: sources.key });
  if (!leaf.checkPrivateKey(key))
    throw invalidCredentials(
      `The private key in ${sources.key} does not match the ${intermediates.length > 0 ? 'first ' : ''}certificate in ${sources.certificate}.`,
      "Correct key_file or cert_file. The node's own certificate comes first in its file, followed by any intermediates.",
    );
  const chain = trustedChain(chainOf(leaf, [...trusted, ...intermediates], now), trusted, sources);
  for (const certificate of chain) {
    const source = trusted.includes(certificate) ? sources.ca : sources.certificate;
    if (certificate !== leaf) checkIssuer(certificate, source);
    checkDates(certificate, source, now);
    checkPurposes(certificate, source);
  }
  checkIdentity(leaf, sources.certificate, roster);
  checkUsable(credentials, sources.certificate);
}

/** Returns the certificate in the chain of valid credentials that expires first. */
export function firstToExpire({ certificate, ca }: Credentials, now: number): X509Certificate {
  const [leaf, ...intermediates] = certificatesIn(certificate);
  const chain = chainOf(leaf, [...certificatesIn(ca), ...intermediates], now);
  return chain.reduce((first, one) => (one.validToDate < first.validToDate ? one : first));
}

/** Returns the chain up to its last certificate from the CA file. */
function trustedChain(
  chain: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
  sources: CredentialSources,
): readonly X509Certificate[] {
  const end = chain.findLastIndex((one) => trusted.some(({ raw }) => raw.equals(one.raw)));
  const last = chain.at(-1)!;
  // A node's own certificate is a trust anchor only if it is self-signed.
  if (end > 0 || (end === 0 && isIssuedBy(last, last))) return chain.slice(0, end + 1);
  throw invalidCredentials(
    `The certificate in ${sources.certificate} was not issued by a CA in ${sources.ca}: its chain ends at the issuer ${quotedName(last.issuer)}.`,
    'Correct ca_file, or append the missing intermediate certificates to cert_file.',
  );
}

function checkIssuer(certificate: X509Certificate, source: string): void {
  if (canIssue(certificate)) return;
  throw invalidCredentials(
    `The issuer ${quotedName(certificate.subject)} in ${source} is not a CA certificate.`,
    'Issue it again with basicConstraints=CA:TRUE and keyUsage=keyCertSign.',
  );
}

function checkDates(certificate: X509Certificate, source: string, now: number): void {
  assertNotExpired(certificate, source, now);
  if (now >= certificate.validFromDate.getTime()) return;
  throw invalidCredentials(
    `${describeCertificate(certificate, source)} is not valid before ${certificate.validFromDate.toISOString()}.`,
    'Check the clock of this machine, or wait until then.',
  );
}

/** A certificate without the extension may be used for any purpose. Node.js calls the extended key usage `keyUsage`. */
function checkPurposes(certificate: X509Certificate, source: string): void {
  const allowed = certificate.keyUsage as readonly string[] | undefined;
  const missing = Object.entries(KEY_PURPOSES).filter(([, id]) => allowed?.includes(id) === false);
  if (missing.length === 0) return;
  throw invalidCredentials(
    `${describeCertificate(certificate, source)} lacks the extended key usage ${missing.map(([name]) => name).join(' and ')}.`,
    'Members both accept and open connections. Issue it again with extendedKeyUsage=serverAuth,clientAuth.',
  );
}

function checkIdentity(certificate: X509Certificate, source: string, roster: Roster): void {
  const { self } = roster;
  const names = certificate.toLegacyObject();
  const { id, description } = identifyMember(names, roster, names);
  if (id === self) return;
  throw invalidCredentials(
    `The certificate in ${source} must identify node "${self}", but it names ${description}.`,
    `Each node needs its own certificate. Its subject alternative names must include the DNS name ${self} or ${self}.<domain>, the host of this node's own entry in peers, or the URI ${nodeUri(self)}.`,
  );
}

/** Finds what only OpenSSL objects to, such as a short key or a weak digest. */
function checkUsable({ certificate: cert, key }: Credentials, source: string): void {
  try {
    createSecureContext({ cert, key, minVersion: 'TLSv1.3' });
  } catch (cause) {
    throw invalidCredentials(
      `The certificate in ${source} cannot be used for TLS: ${(cause as Error).message}.`,
      'Issue it again with an ECDSA P-256 key or an RSA key of at least 2048 bits, and with SHA-256.',
    );
  }
}

import { X509Certificate } from 'node:crypto';

/** A certificate starts this long before it is issued, to allow for clock skew. */
export const BACKDATING_MS = 3_600_000;

/**
 * Parses the certificates in PEM text and ignores its other blocks.
 * @throws If one does not parse or there is none. Node.js would skip a damaged CA, and would trust the public root CAs
 * in place of an empty list.
 */
export function certificatesIn(pem: string): readonly [X509Certificate, ...X509Certificate[]] {
  const [first, ...rest] = blocksOf(pem).map((block) => new X509Certificate(block));
  if (first === undefined) throw new RangeError('no certificate in PEM format was found');
  return [first, ...rest];
}

function blocksOf(pem: string): readonly string[] {
  return pem.split(/(?=-----BEGIN )/).filter((block) => /^-----BEGIN [A-Z ]*CERTIFICATE-/.test(block));
}

/** Whether `issuer` has signed a certificate. */
export function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/**
 * Whether a certificate may sign others. OpenSSL also accepts a root of X.509 version 1, which has no extensions and
 * for which Node.js does not set `ca`.
 */
export function canIssue(certificate: X509Certificate): boolean {
  return certificate.ca || (isVersion1(certificate) && isIssuedBy(certificate, certificate));
}

/** Version 1 omits the version field, so the serial number (an INTEGER) follows the headers of two SEQUENCEs. */
function isVersion1({ raw }: X509Certificate): boolean {
  const afterHeader = (at: number): number => at + 2 + (raw[at + 1]! > 0x80 ? raw[at + 1]! - 0x80 : 0);
  return raw[afterHeader(afterHeader(0))] === 0x02;
}

/** Whether a time in ms since the Unix epoch is within a certificate's validity. */
export function isValidAt({ validFromDate, validToDate }: X509Certificate, now: number): boolean {
  return validFromDate.getTime() <= now && now <= validToDate.getTime();
}

/**
 * Returns a certificate followed by its issuers, as far as `candidates` contains them. Like OpenSSL, it prefers an
 * issuer that is valid now, because a renewed CA may be listed beside its expired certificate.
 */
export function chainOf(
  certificate: X509Certificate,
  candidates: readonly X509Certificate[],
  now: number,
): readonly X509Certificate[] {
  if (isIssuedBy(certificate, certificate)) return [certificate];
  const issuers = candidates.filter((one) => isIssuedBy(certificate, one));
  const issuer = issuers.find((one) => isValidAt(one, now)) ?? issuers[0];
  if (issuer === undefined) return [certificate];
  const others = candidates.filter((one) => one !== issuer);
  return [certificate, ...chainOf(issuer, others, now)];
}

/** Formats a distinguished name on one line. Node.js returns undefined for an empty one. */
export function quotedName(name: string | undefined): string {
  return JSON.stringify((name ?? '').replaceAll('\n', ', '));
}

/** What `openssl x509 -trustout -addtrust serverAuth -addtrust clientAuth` appends to a certificate. */
const TRUSTED_FOR_TLS = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex');

/**
 * Returns the `ca` option for the contents of a CA file. An intermediate CA whose issuer is not in the file is marked
 * as trusted, so that operators can trust the CA that issues for this cluster without trusting all that its root signs.
 * Node.js has `allowPartialTrustChain` for this, but its TLS server ignores that option.
 * @throws If the text has no certificate or a damaged one.
 */
export function trustAnchors(ca: string): string {
  const all = certificatesIn(ca);
  const lacksIssuer = (one: X509Certificate): boolean => !all.some((issuer) => one.checkIssued(issuer));
  if (!all.some((one) => one.ca && lacksIssuer(one))) return ca;
  return all.map((one) => (one.ca && lacksIssuer(one) ? markedAsTrusted(one) : one.toString())).join('');
}

function markedAsTrusted({ raw }: X509Certificate): string {
  const lines = Buffer.concat([raw, TRUSTED_FOR_TLS])
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}

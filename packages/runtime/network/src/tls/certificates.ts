import { createPrivateKey, createPublicKey, generateKeyPairSync, X509Certificate, type KeyObject } from 'node:crypto';
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { systemClock, systemRandom, type Clock, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Extension, JsonGeneralName } from '@peculiar/x509';
import { BACKDATING_MS, canIssue, chainOf, isIssuedBy, isValidAt, quotedName } from './chain.ts';
import { assertNotExpired, invalidCredentials, readCertificates, readPrivateKey } from './credential-file.ts';
import { clientUri, nodeUri } from './identity.ts';
import type { ClientIdentity } from '@hypersync/access';
import { KEY_PURPOSES } from './member-identity.ts';
import { signCertificate, type Signer } from './sign-certificate.ts';
import { loadX509 } from './x509-library.cjs';

/** A certificate and its private key, both PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

/** The result of {@link issueCertificates}. */
export interface IssuedCertificates {
  readonly authority: KeyPair;
  readonly nodes: ReadonlyMap<NodeId, KeyPair>;
  /** Keyed by client name. */
  readonly clients: ReadonlyMap<string, KeyPair>;
}

const DAY_MS = 86_400_000;
/** The common name of a generated CA. */
export const AUTHORITY = 'HyperSync cluster authority';
/** The lifetime of a generated CA. */
export const AUTHORITY_MS: number = 3650 * DAY_MS;

/**
 * Issues ECDSA P-256 certificates for nodes and clients, for development and for clusters without their own PKI.
 * Creates a CA unless `authority` is given; pass the existing one to add nodes or renew certificates. `hosts` lists the
 * DNS names and IP addresses of a node. Members identify each other by the `urn:hypersync:node:<id>` name in every node
 * certificate.
 *
 * An existing CA may be an intermediate. Its `certificate` may then hold the whole chain, in any order.
 * @throws HS-2202 if `authority` is not a CA's certificate and key, or has expired.
 */
export function issueCertificates(options: {
  readonly nodes: readonly {
    readonly id: NodeId;
    readonly hosts: readonly string[];
    /** Its public Ed25519 key. The certificate is refused once the member has another one. */
    readonly signingKey?: string;
  }[];
  readonly clients?: readonly ClientIdentity[];
  /** The private keys, as PEM by name, of the clients that keep their key. */
  readonly clientKeys?: ReadonlyMap<string, string>;
  readonly authority?: KeyPair;
  /** The files that `authority` was read from, for error messages. */
  readonly authoritySources?: KeyPair;
  /**
   * Validity of node and client certificates, in days. It ends no later than the CA's. A new CA is valid for ten years.
   * @default 825
   */
  readonly days?: number;
  readonly clock?: Clock;
  readonly random?: Random;
}): IssuedCertificates {
  const { nodes, clients = [], days = 825, clock = systemClock, random = systemRandom } = options;
  const { authoritySources = { certificate: 'authority.certificate', key: 'authority.key' } } = options;
  const now = clock.now();
  const authority = options.authority ?? createAuthority(AUTHORITY, now, random);
  const issuer = openAuthority(authority, authoritySources, now);
  const validity = { from: now - BACKDATING_MS, to: now - BACKDATING_MS + days * DAY_MS };
  const leaf = (subject: Subject, key?: string): [string, KeyPair] => {
    const privateKey = key === undefined ? newTlsKeys().privateKey : createPrivateKey(key);
    const publicKey = createPublicKey(privateKey);
    return [
      subject.name,
      { certificate: signLeaf(issuer, subject, publicKey, validity, random), key: pemOf(privateKey) },
    ];
  };
  return {
    authority,
    nodes: new Map(nodes.map(({ id, hosts, signingKey }) => leaf({ ...nodeSubject(id, hosts), signingKey }))),
    clients: new Map(clients.map((client) => leaf(clientSubject(client), options.clientKeys?.get(client.name)))),
  };
}

/** Whom a certificate is for. */
export interface Subject {
  readonly name: string;
  readonly uri: string;
  /**
   * A member's public signing key. It goes into the subject and not into an alternative name, because released scripts
   * refuse a renewed certificate that lacks one of the old certificate's alternative names.
   */
  readonly signingKey?: string | undefined;
  /** DNS names and IP addresses. */
  readonly hosts: readonly string[];
  readonly purposes: readonly (keyof typeof KEY_PURPOSES)[];
}

/** A period in ms since the Unix epoch. */
interface Validity {
  readonly from: number;
  readonly to: number;
}

/** Returns the subject of a member, which acts as both TLS server and client. */
export function nodeSubject(id: NodeId, hosts: readonly string[]): Subject {
  return { name: id, uri: nodeUri(id), hosts, purposes: ['serverAuth', 'clientAuth'] };
}

/** Returns the subject of a client. It lacks the server usage, so that a client cannot pose as a node. */
export function clientSubject(client: ClientIdentity): Subject {
  return { name: client.name, uri: clientUri(client), hosts: [], purposes: ['clientAuth'] };
}

/** Creates a CA that is valid for ten years. */
export function createAuthority(commonName: string, now: number, random: Random): KeyPair {
  const key = newTlsKeys().privateKey;
  return { certificate: signAuthority(commonName, { key, certificate: null }, now, random), key: pemOf(key) };
}

/**
 * Signs a CA's own certificate for the next ten years. If the signer already has a certificate, the new certificate can
 * replace it in every chain.
 */
export function signAuthority(commonName: string, signer: Signer, now: number, random: Random): string {
  const from = now - BACKDATING_MS;
  const publicKey = createPublicKey(signer.key);
  const request = { commonName, publicKey, extensions: authorityExtensions(), serial: newSerial(random) };
  const dates = { notBefore: wholeSeconds(from), notAfter: wholeSeconds(from + AUTHORITY_MS) };
  return signCertificate({ ...request, ...dates }, signer);
}

/** Signs a public key, and returns the certificate with any intermediates. It ends no later than the CA's. */
export function signLeaf(
  authority: Authority,
  subject: Subject,
  publicKey: KeyObject,
  { from, to }: Validity,
  random: Random,
): string {
  const request = {
    commonName: subject.name,
    subjectSerial: subject.signingKey,
    publicKey,
    extensions: leafExtensions(subject),
    serial: newSerial(random),
  };
  const dates = { notBefore: wholeSeconds(from), notAfter: wholeSeconds(Math.min(to, authority.expires)) };
  return signCertificate({ ...request, ...dates }, authority) + authority.intermediates;
}

/** Generates an ECDSA P-256 key pair. */
export function newTlsKeys(): { readonly privateKey: KeyObject; readonly publicKey: KeyObject } {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' });
}

/** Exports a private key as PKCS#8 PEM. */
export const pemOf = (privateKey: KeyObject): string => privateKey.export({ type: 'pkcs8', format: 'pem' });

const newSerial = (random: Random): Uint8Array => Uint8Array.of(1, ...random.bytes(15));

/** Whether PEM text starts with the certificate of a CA that `issueCertificates` created. */
export function isGeneratedAuthority(certificate: string): boolean {
  try {
    return new X509Certificate(certificate).subject === `CN=${AUTHORITY}`;
  } catch {
    // OpenSSL has many error codes for text that is not a certificate.
    return false;
  }
}

/** Certificates must not have fractional seconds (RFC 5280, 4.1.2.5.2). */
const wholeSeconds = (ms: number): Date => new Date(Math.floor(ms / 1000) * 1000);

/** A CA that is ready to sign certificates. */
export interface Authority extends Signer {
  /** The CA's chain without the root, as PEM. It follows each certificate that the CA issues. */
  readonly intermediates: string;
  /** When the first certificate of the chain expires, in ms since the Unix epoch. */
  readonly expires: number;
}

/**
 * Checks a CA's certificate and key, and prepares them for signing.
 * @throws HS-2202 if the pair is not a CA's certificate and key, or has expired.
 */
export function openAuthority(authority: KeyPair, sources: KeyPair, now: number): Authority {
  const all = readCertificates({ pem: authority.certificate, source: sources.certificate });
  const key = readPrivateKey({ pem: authority.key, source: sources.key });
  const matching = all.filter((one) => one.checkPrivateKey(key));
  const certificate = matching.find((one) => isValidAt(one, now)) ?? matching[0];
  const hint = 'Use the certificate and the private key of the same CA.';
  if (certificate === undefined)
    throw invalidCredentials(
      `The private key in ${sources.key} matches no certificate in ${sources.certificate}.`,
      hint,
    );
  if (!canIssue(certificate))
    throw invalidCredentials(
      `${quotedName(certificate.subject)} in ${sources.certificate} is not a CA certificate.`,
      hint,
    );
  const chain = chainOf(certificate, all, now);
  for (const one of chain) assertNotExpired(one, sources.certificate, now);
  return {
    key,
    certificate,
    intermediates: chain.filter((one) => !isIssuedBy(one, one)).join(''),
    expires: Math.min(...chain.map(({ validToDate }) => validToDate.getTime())),
  };
}

/** The CA may sign certificates and revocation lists, but no intermediate CA. */
function authorityExtensions(): readonly Extension[] {
  const { x509 } = loadX509();
  return [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
  ];
}

function leafExtensions({ purposes, uri, hosts }: Subject): readonly Extension[] {
  const { x509 } = loadX509();
  return [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension(purposes.map((purpose) => KEY_PURPOSES[purpose])),
    new x509.SubjectAlternativeNameExtension([{ type: 'url', value: uri }, ...hosts.map(generalNameOf)]),
  ];
}

function generalNameOf(host: string): JsonGeneralName {
  if (isIP(host) === 0) return { type: 'dns', value: (domainToASCII(host) || host).replace(/\.$/, '') };
  // The URL parser rewrites an embedded IPv4 address as hex groups, which the library requires.
  return { type: 'ip', value: isIP(host) === 4 ? host : new URL(`http://[${host}]`).hostname.slice(1, -1) };
}

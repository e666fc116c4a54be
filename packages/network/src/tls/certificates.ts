import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, sign, type KeyObject } from 'node:crypto';
import { isIP } from 'node:net';
import { concatBytes, systemClock, systemRandom, toUtf8, type Clock, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { clientUri, nodeUri, type ClientIdentity } from './identity.ts';

/** A certificate and its private key, both PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

export interface IssuedCertificates {
  readonly authority: KeyPair;
  readonly nodes: ReadonlyMap<NodeId, KeyPair>;
  /** Keyed by client name. */
  readonly clients: ReadonlyMap<string, KeyPair>;
}

const DAY_MS = 86_400_000;
const AUTHORITY = 'HyperSync cluster authority';

/**
 * Issues ECDSA P-256 certificates for nodes and clients, for development and for clusters without their own PKI.
 * Creates a CA unless `authority` is given; pass the existing one to add nodes or renew certificates. `hosts` lists the
 * DNS names and IP addresses of a node. Members identify each other by the `urn:hypersync:node:<id>` name in every node
 * certificate.
 */
export function issueCertificates(options: {
  readonly nodes: readonly { readonly id: NodeId; readonly hosts: readonly string[] }[];
  readonly clients?: readonly ClientIdentity[];
  readonly authority?: KeyPair;
  /** Validity of node and client certificates, in days. A new CA is valid for ten years. @default 825 */
  readonly days?: number;
  readonly clock?: Clock;
  readonly random?: Random;
}): IssuedCertificates {
  const { nodes, clients = [], days = 825, clock = systemClock, random = systemRandom } = options;
  const from = clock.now() - 3_600_000; // Backdated to allow for clock skew.
  const issue = (subject: string, extensions: Uint8Array[], to: number, issuer: KeyObject | null): KeyPair => {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const signer = issuer ?? privateKey;
    const serial = Uint8Array.of(1, ...random.bytes(15));
    const certificate = signedCertificate({ serial, subject, publicKey, signer, extensions, from, to });
    return { certificate, key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string };
  };
  const authority = options.authority ?? issue(AUTHORITY, AUTHORITY_EXTENSIONS, from + 3650 * DAY_MS, null);
  const issuer = createPrivateKey(authority.key);
  const leaf = (name: string, ...extensions: Uint8Array[]): [string, KeyPair] => [
    name,
    issue(name, extensions, from + days * DAY_MS, issuer),
  ];
  return {
    authority,
    nodes: new Map(nodes.map(({ id, hosts }) => leaf(id, ...MEMBER_EXTENSIONS, alternativeNames(nodeUri(id), hosts)))),
    clients: new Map(
      clients.map((client) => leaf(client.name, ...CLIENT_EXTENSIONS, alternativeNames(clientUri(client), []))),
    ),
  };
}

/** Builds and signs an X.509 v3 certificate with ecdsa-with-SHA256 (RFC 5280, 4.1). */
function signedCertificate(facts: {
  readonly serial: Uint8Array;
  readonly subject: string;
  readonly publicKey: KeyObject;
  readonly signer: KeyObject;
  readonly extensions: readonly Uint8Array[];
  readonly from: number;
  readonly to: number;
}): string {
  const { publicKey, signer } = facts;
  const algorithm = sequence(oid(0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02));
  const keyIds = [
    extension(SUBJECT_KEY_ID, der(0x04, keyId(publicKey))),
    extension(AUTHORITY_KEY_ID, sequence(der(0x80, keyId(createPublicKey(signer))))),
  ];
  const toBeSigned = sequence(
    der(0xa0, der(0x02, Uint8Array.of(2))),
    der(0x02, facts.serial),
    algorithm,
    commonName(AUTHORITY),
    sequence(time(facts.from), time(facts.to)),
    commonName(facts.subject),
    publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(...facts.extensions, ...keyIds)),
  );
  const signature = der(0x03, Uint8Array.of(0), sign('sha256', toBeSigned, signer));
  const base64 = Buffer.from(sequence(toBeSigned, algorithm, signature)).toString('base64');
  return `-----BEGIN CERTIFICATE-----\n${base64.replace(/(.{64})(?=.)/g, '$1\n')}\n-----END CERTIFICATE-----\n`;
}

/** One DER element: tag, length, content (X.690, 8.1 and 10.1). */
function der(tag: number, ...content: readonly Uint8Array[]): Uint8Array {
  const body = concatBytes(content);
  const { length } = body;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return concatBytes([Uint8Array.of(tag, ...size), body]);
}

const sequence = (...content: readonly Uint8Array[]): Uint8Array => der(0x30, ...content);
const oid = (...bytes: readonly number[]): Uint8Array => der(0x06, Uint8Array.from(bytes));
const commonName = (text: string): Uint8Array =>
  sequence(der(0x31, sequence(oid(0x55, 0x04, 0x03), der(0x0c, toUtf8(text)))));

/** UTCTime until 2049, GeneralizedTime from 2050 on (RFC 5280, 4.1.2.5). */
function time(ms: number): Uint8Array {
  const digits = new Date(ms).toISOString().replace(/\.\d+|[-:T]/g, '');
  return digits < '2050' ? der(0x17, toUtf8(digits.slice(2))) : der(0x18, toUtf8(digits));
}

/** Encodes an extension whose OID is 2.5.29.`id`. */
function extension(id: number, value: Uint8Array, critical = false): Uint8Array {
  const flag = critical ? [der(0x01, Uint8Array.of(0xff))] : [];
  return sequence(oid(0x55, 0x1d, id), ...flag, der(0x04, value));
}

const SUBJECT_KEY_ID = 14;
const AUTHORITY_KEY_ID = 35;
const keyUsage = (unused: number, bits: number): Uint8Array =>
  extension(15, der(0x03, Uint8Array.of(unused, bits)), true);
const basicConstraints = (...content: readonly Uint8Array[]): Uint8Array => extension(19, sequence(...content), true);
const purpose = (last: number): Uint8Array => oid(0x2b, 0x06, 0x01, 0x05, 0x05, 0x07, 0x03, last);

/** The CA may sign certificates and revocation lists, but no intermediate CA. */
const AUTHORITY_EXTENSIONS = [
  basicConstraints(der(0x01, Uint8Array.of(0xff)), der(0x02, Uint8Array.of(0))),
  keyUsage(1, 0x06),
];
const [SERVER, CLIENT] = [purpose(1), purpose(2)];
/** Extensions of a leaf certificate: digital signature, with the given extended key usages. */
const leafExtensions = (...purposes: readonly Uint8Array[]): readonly Uint8Array[] => [
  basicConstraints(),
  keyUsage(7, 0x80),
  extension(37, sequence(...purposes)),
];
/**
 * A member acts as TLS server and client. A client certificate lacks the server usage, so it cannot impersonate a node.
 */
const MEMBER_EXTENSIONS = leafExtensions(SERVER, CLIENT);
const CLIENT_EXTENSIONS = leafExtensions(CLIENT);

function alternativeNames(uri: string, hosts: readonly string[]): Uint8Array {
  const names = hosts.map((host) => (isIP(host) === 0 ? der(0x82, toUtf8(host)) : der(0x87, addressBytes(host))));
  return extension(17, sequence(der(0x86, toUtf8(uri)), ...names));
}

function addressBytes(address: string): Uint8Array {
  if (isIP(address) === 4) return Uint8Array.from(address.split('.').map(Number));
  // The URL parser normalizes any IPv6 form to hex groups, with at most one `::`.
  const [head = '', tail] = new URL(`http://[${address}]`).hostname.slice(1, -1).split('::');
  const groups = (text: string): number[] =>
    text === '' ? [] : text.split(':').map((group) => Number.parseInt(group, 16));
  const [first, last] = [groups(head), groups(tail ?? '')];
  const all = [...first, ...Array.from({ length: 8 - first.length - last.length }, () => 0), ...last];
  return Uint8Array.from(all.flatMap((group) => [group >> 8, group & 0xff]));
}

function keyId(publicKey: KeyObject): Uint8Array {
  return createHash('sha1')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest();
}

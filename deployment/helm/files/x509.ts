/**
 * @file Issues P-256 certificates with the profile of `hypersync certs`. The runtime's issuer would have to be
 * installed first, and a renewal must not depend on the vendor's registry or on the license.
 */
import { createPublicKey, generateKeyPairSync, hash, randomBytes, sign } from 'node:crypto';

export interface Party {
  readonly name: string;
  /** The private key, as PEM. */
  readonly key: string;
}

export interface Leaf extends Party {
  readonly uri: string;
  /** A client has none, and its certificate cannot be used by a server. */
  readonly dnsNames: readonly string[];
}

/** A period in ms since the Unix epoch. */
export interface Validity {
  readonly from: number;
  readonly to: number;
}

const TAG = { boolean: 1, integer: 2, bits: 3, octets: 4, oid: 6, text: 12, utcTime: 23, time: 24 } as const;
const CONSTRUCTED = { sequence: 0x30, set: 0x31, version: 0xa0, extensions: 0xa3 } as const;
const IMPLICIT = { keyId: 0x80, dns: 0x82, uri: 0x86, ip: 0x87 } as const;
const OID = {
  commonName: '550403',
  subjectKeyId: '551d0e',
  keyUsage: '551d0f',
  alternativeNames: '551d11',
  basicConstraints: '551d13',
  authorityKeyId: '551d23',
  extendedKeyUsage: '551d25',
  serverAuth: '2b06010505070301',
  clientAuth: '2b06010505070302',
  ecdsaWithSha256: '2a8648ce3d040302',
} as const;

const bytes = (hex: string): Buffer => Buffer.from(hex, 'hex');
const sequence = (...parts: readonly Buffer[]): Buffer => der(CONSTRUCTED.sequence, ...parts);
const oid = (name: keyof typeof OID): Buffer => der(TAG.oid, bytes(OID[name]));

const TRUE = der(TAG.boolean, bytes('ff'));
const SIGNS_MESSAGES = der(TAG.bits, bytes('0780'));
const SIGNS_CERTIFICATES = der(TAG.bits, bytes('0106'));
const LOOPBACK = ['7f000001', '1'.padStart(32, '0')].map((address) => der(IMPLICIT.ip, bytes(address)));

export function newKey(purpose: 'tls' | 'signing'): string {
  const pair = purpose === 'tls' ? generateKeyPairSync('ec', { namedCurve: 'P-256' }) : generateKeyPairSync('ed25519');
  return pair.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

export const publicKeyInfo = (key: string): Buffer => createPublicKey(key).export({ type: 'spki', format: 'der' });

export function signAuthority(authority: Party, validity: Validity): string {
  return signCertificate(authority, authority, validity, [
    extension('basicConstraints', sequence(TRUE, der(TAG.integer, bytes('00'))), TRUE),
    extension('keyUsage', SIGNS_CERTIFICATES, TRUE),
  ]);
}

export function signLeaf(authority: Party, leaf: Leaf, validity: Validity): string {
  const isServer = leaf.dnsNames.length > 0;
  const names = [
    der(IMPLICIT.uri, Buffer.from(leaf.uri)),
    ...leaf.dnsNames.map((name) => der(IMPLICIT.dns, Buffer.from(name))),
    ...(isServer ? LOOPBACK : []),
  ];
  return signCertificate(authority, leaf, validity, [
    extension('basicConstraints', sequence(), TRUE),
    extension('keyUsage', SIGNS_MESSAGES, TRUE),
    extension('extendedKeyUsage', sequence(...(isServer ? [oid('serverAuth')] : []), oid('clientAuth'))),
    extension('alternativeNames', sequence(...names)),
  ]);
}

/** Follows RFC 5280, section 4.1. */
function signCertificate(issuer: Party, subject: Party, { from, to }: Validity, extensions: readonly Buffer[]): string {
  const algorithm = sequence(oid('ecdsaWithSha256'));
  const keyIds = [
    extension('subjectKeyId', der(TAG.octets, keyIdOf(subject))),
    extension('authorityKeyId', sequence(der(IMPLICIT.keyId, keyIdOf(issuer)))),
  ];
  const signed = sequence(
    der(CONSTRUCTED.version, der(TAG.integer, bytes('02'))),
    der(TAG.integer, bytes('01'), randomBytes(15)),
    algorithm,
    nameOf(issuer),
    sequence(timeOf(from), timeOf(to)),
    nameOf(subject),
    publicKeyInfo(subject.key),
    der(CONSTRUCTED.extensions, sequence(...extensions, ...keyIds)),
  );
  const certificate = sequence(signed, algorithm, der(TAG.bits, bytes('00'), sign('sha256', signed, issuer.key)));
  const lines = certificate.toString('base64').replaceAll(/.{1,64}/g, '$&\n');
  return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
}

function extension(name: keyof typeof OID, value: Buffer, critical: Buffer = Buffer.alloc(0)): Buffer {
  return sequence(oid(name), critical, der(TAG.octets, value));
}

function nameOf({ name }: Party): Buffer {
  return sequence(der(CONSTRUCTED.set, sequence(oid('commonName'), der(TAG.text, Buffer.from(name)))));
}

const keyIdOf = ({ key }: Party): Buffer => hash('sha256', publicKeyInfo(key), 'buffer').subarray(0, 20);

/** A year has two digits until 2049. */
function timeOf(ms: number): Buffer {
  const digits = new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, '');
  return digits < '2050' ? der(TAG.utcTime, Buffer.from(digits.slice(2))) : der(TAG.time, Buffer.from(digits));
}

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const digits: number[] = [];
  for (let rest = content.length; rest > 0; rest >>= 8) digits.unshift(rest & 0xff);
  const length = content.length < 0x80 ? [content.length] : [0x80 | digits.length, ...digits];
  return Buffer.concat([Buffer.from([tag, ...length]), content]);
}

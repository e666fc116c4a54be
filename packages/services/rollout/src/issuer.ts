/**
 * @file Computes the content of the generated Secrets from their present content, and keeps every key and certificate
 * that is still valid.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, randomBytes, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { systemRandom } from '@hypersync/base';
import {
  AUTHORITY,
  AUTHORITY_MS,
  clientSubject,
  newTlsKeys,
  nodeSubject,
  openAuthority,
  pemOf,
  signAuthority,
  signLeaf,
  type Authority,
  type Subject,
} from '@hypersync/network/issuing';
import type { Entries } from './kubernetes.ts';
import { sha256, type Role, type Settings } from './record.ts';

const UNIT_MS: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000 };
/** A certificate starts this long before it is issued, to allow for clock skew. */
const BACKDATING_MS = 300_000;
const LOOPBACK = ['localhost', '127.0.0.1', '::1'];

const newTlsKey = (): string => pemOf(newTlsKeys().privateKey);
/** Returns the DER encoding of the public key of a private key in PEM. */
export const publicKeyInfo = (key: string): Buffer => createPublicKey(key).export({ type: 'spki', format: 'der' });

/**
 * Creates or renews the CA. A renewed CA keeps its key and name, so a client with an earlier `ca.crt` works until that
 * expires.
 */
export function renewAuthority(present: Entries, now: number): Entries {
  const { 'tls.key': pem = newTlsKey(), 'tls.crt': text } = present;
  const key = createPrivateKey(pem);
  const earlier = text === undefined ? null : new X509Certificate(text);
  if (earlier !== null && isCurrent(earlier, pem, AUTHORITY_MS, now)) return present;
  const certificate = earlier?.checkPrivateKey(key) === true ? earlier : null;
  return { 'tls.key': pem, 'tls.crt': signAuthority(AUTHORITY, { key, certificate }, now, systemRandom) };
}

/** Issues the certificates of pods and clients from the chart's generated CA. */
export class Issuer {
  readonly #authority: Authority;
  readonly #ca: string;
  readonly #settings: Settings;
  readonly #now: number;

  constructor(authority: Entries, settings: Settings, now: number) {
    const secret = `the Secret ${settings.name}-authority`;
    this.#ca = authority['tls.crt']!;
    const pair = { certificate: this.#ca, key: authority['tls.key']! };
    this.#authority = openAuthority(pair, { certificate: secret, key: secret }, now);
    this.#settings = settings;
    this.#now = now;
  }

  /** Returns the content of a client's Secret. If its key or its token is revoked, both are replaced. */
  client(name: string, role: Role, secret: Entries, revoked: ReadonlySet<string>): Entries {
    const present = digestsOf(secret).some((digest) => revoked.has(digest)) ? {} : secret;
    // A certificate names its role, so a change of role needs a new key, which lets the old certificate be revoked.
    const kept = present['role'] === role ? present : {};
    const key = kept['tls.key'] ?? newTlsKey();
    const token = present['token'] ?? randomBytes(32).toString('hex');
    const certificate = this.#renew(clientSubject({ name, role }), key, kept['tls.crt']);
    return { role, token, 'ca.crt': this.#ca, 'tls.key': key, 'tls.crt': certificate };
  }

  /** Returns the files of one pod, under the keys of an identities Secret. Revoked keys are replaced. */
  member(pod: string, namespace: string, secret: Entries): Entries {
    const former = secret[`${pod}.node.key`];
    const present = former !== undefined && revokedIn(secret).has(keyDigest(former)) ? {} : secret;
    const { name, clusterDomain, certificates } = this.#settings;
    const suffixes = ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.${clusterDomain}`];
    const hosts = [`${pod}.${name}-peers`, `${name}-peers`, `${name}-client`];
    const inCluster = hosts.flatMap((host) => suffixes.map((suffix) => host + suffix));
    const subject = nodeSubject(pod, [...inCluster, ...LOOPBACK, ...certificates.dnsNames]);
    const key = present[`${pod}.node.key`] ?? newTlsKey();
    return {
      [`${pod}.ca.crt`]: this.#ca,
      [`${pod}.node.key`]: key,
      [`${pod}.node.crt`]: this.#renew(subject, key, present[`${pod}.node.crt`]),
      [`${pod}.signing.key`]: present[`${pod}.signing.key`] ?? pemOf(generateKeyPairSync('ed25519').privateKey),
    };
  }

  #renew(subject: Subject, key: string, present: string | undefined): string {
    const { lifetime } = this.#settings.certificates;
    const lifetimeMs = Number.parseInt(lifetime, 10) * UNIT_MS[lifetime.at(-1)!]!;
    if (present !== undefined) {
      const certificate = new X509Certificate(present);
      const fits = hasExactly(certificate, subject.hosts) && certificate.verify(createPublicKey(this.#authority.key));
      if (fits && isCurrent(certificate, key, lifetimeMs, this.#now)) return present;
    }
    const validity = { from: this.#now - BACKDATING_MS, to: this.#now + lifetimeMs };
    return signLeaf(this.#authority, subject, createPublicKey(key), validity, systemRandom);
  }
}

/** Whether a certificate has these DNS names and IP addresses, and no others. */
function hasExactly(certificate: X509Certificate, hosts: readonly string[]): boolean {
  const names = certificate.subjectAltName?.split(', ').filter((name) => !name.startsWith('URI:')) ?? [];
  const has = (host: string): boolean =>
    isIP(host) === 0 ? names.includes(`DNS:${host}`) : certificate.checkIP(host) !== undefined;
  return names.length === hosts.length && hosts.every(has);
}

const keyDigest = (key: string): string => sha256(publicKeyInfo(key));
const revocation = (digest: string): string => `none revoked ${digest}\n`;

/** Returns the digests that any of these copies of the record of credentials revokes. */
export function revokedIn(...copies: readonly Entries[]): ReadonlySet<string> {
  return new Set(copies.flatMap((copy) => copy['api.tokens']?.match(/(?<=^none \S+ )\w+/gm) ?? []));
}

function digestsOf({ 'tls.key': key, token }: Entries): readonly string[] {
  return [...(key === undefined ? [] : [keyDigest(key)]), ...(token === undefined ? [] : [sha256(token.trim())])];
}

/**
 * Returns the record of credentials: the nodes' token file, and the digests of the clients' keys. It revokes each key
 * and token that a client had and no longer has.
 *
 * @param clients The content of each client's Secret, from `Issuer.client`.
 * @param copies The present record, from each place that keeps it. Any of them may be old.
 */
export function accessList(clients: ReadonlyMap<string, Entries>, ...copies: readonly Entries[]): Entries {
  const current = new Set([...clients.values()].flatMap(digestsOf));
  const known = copies.flatMap(
    (copy) => `${copy['api.tokens']}\n${copy['client-keys']}`.match(/[0-9a-f]{64}$/gm) ?? [],
  );
  const revoked = [...new Set(known)].filter((digest) => !current.has(digest)).sort();
  const tokens = [...clients].map(([name, { role, token }]) => `${role} ${name} ${sha256(token!.trim())}\n`);
  return {
    'api.tokens': [...tokens, ...revoked.map(revocation)].join('') || '\n',
    'client-keys': [...[...clients.values()].map((client) => keyDigest(client['tls.key']!)), ...revoked].join('\n'),
  };
}

/** Returns the members' Secret without the files of these pods, and with their keys revoked. */
export function withoutMembers(secret: Entries, pods: readonly string[]): Entries {
  const revocations = pods.flatMap((pod) => secret[`${pod}.node.key`] ?? []).map((key) => revocation(keyDigest(key)));
  const kept = Object.entries(secret).filter(([file]) => !pods.some((pod) => file.startsWith(`${pod}.`)));
  return { ...Object.fromEntries(kept), 'api.tokens': [secret['api.tokens'], ...revocations].join('') };
}

/**
 * Whether a certificate can stay. It is renewed after a third of its lifetime, when the lifetime is shortened, and when
 * its key changes.
 */
function isCurrent(certificate: X509Certificate, key: string, lifetimeMs: number, now: number): boolean {
  const leftMs = certificate.validToDate.getTime() - now;
  const isInTime = leftMs > (2 * lifetimeMs) / 3 && leftMs <= lifetimeMs + BACKDATING_MS;
  return isInTime && certificate.checkPrivateKey(createPrivateKey(key));
}

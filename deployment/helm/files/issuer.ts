/** @file Computes the content of the generated Secrets from their present content. It keeps what is still good. */
import { createPrivateKey, createPublicKey, randomBytes, X509Certificate } from 'node:crypto';
import type { Entries } from './kubernetes.ts';
import { sha256, type Settings } from './record.ts';
import { newKey, publicKeyInfo, signAuthority, signLeaf, type Leaf, type Party } from './x509.ts';

const UNIT_MS: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000 };
const AUTHORITY_MS = 3650 * 86_400_000;
const AUTHORITY_NAME = 'HyperSync cluster authority';
/** A certificate starts this long before it is issued, to allow for clock skew. */
const BACKDATING_MS = 300_000;

/** The CA keeps its key and name, so a client with an earlier `ca.crt` works until that expires. */
export function renewAuthority(present: Entries, now: number): Entries {
  const { 'tls.key': key = newKey('tls'), 'tls.crt': certificate } = present;
  if (certificate !== undefined && isCurrent(new X509Certificate(certificate), key, AUTHORITY_MS, now)) return present;
  const validity = { from: now - BACKDATING_MS, to: now + AUTHORITY_MS };
  return { 'tls.key': key, 'tls.crt': signAuthority({ name: AUTHORITY_NAME, key }, validity) };
}

const REPLACE_REVOKED = Symbol('replaceRevoked');

/** The content of a client's Secret. `accessList` replaces it in place if the Secret has had a revoked key or token. */
export type Client = Entries & { readonly [REPLACE_REVOKED]: (revoked: ReadonlySet<string>) => void };

export class Issuer {
  readonly #authority: Party;
  readonly #ca: string;
  readonly #settings: Settings;
  readonly #now: number;

  constructor(authority: Entries, settings: Settings, now: number) {
    this.#authority = { name: AUTHORITY_NAME, key: authority['tls.key']! };
    this.#ca = authority['tls.crt']!;
    this.#settings = settings;
    this.#now = now;
  }

  client(name: string, role: string, present: Entries): Client {
    const files = this.#clientFiles(name, role, present);
    const replaceRevoked = (revoked: ReadonlySet<string>): void => {
      if (digestsOf(present).some((one) => revoked.has(one))) Object.assign(files, this.#clientFiles(name, role, {}));
    };
    return Object.assign(files, { [REPLACE_REVOKED]: replaceRevoked });
  }

  /** A certificate names its role, so another role takes another key. */
  #clientFiles(name: string, role: string, present: Entries): Entries {
    const kept = present['role'] === role ? present : {};
    const key = kept['tls.key'] ?? newKey('tls');
    const leaf = { name, key, uri: `urn:hypersync:client:${role}:${name}`, dnsNames: [] };
    const token = present['token'] ?? randomBytes(32).toString('hex');
    return { role, token, 'ca.crt': this.#ca, 'tls.key': key, 'tls.crt': this.#renew(leaf, kept['tls.crt']) };
  }

  /** Returns the files of one pod, under the keys of an identities Secret. Revoked keys are replaced. */
  member(pod: string, namespace: string, secret: Entries): Entries {
    const former = secret[`${pod}.node.key`];
    const present = former !== undefined && revokedIn(secret).has(keyDigest(former)) ? {} : secret;
    const { name, clusterDomain, certificates } = this.#settings;
    const suffixes = ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.${clusterDomain}`];
    const hosts = [`${pod}.${name}-peers`, `${name}-peers`, `${name}-client`];
    const inCluster = hosts.flatMap((host) => suffixes.map((suffix) => host + suffix));
    const dnsNames = [...inCluster, 'localhost', ...certificates.dnsNames];
    const key = present[`${pod}.node.key`] ?? newKey('tls');
    const leaf = { name: pod, key, uri: `urn:hypersync:node:${pod}`, dnsNames };
    return {
      [`${pod}.ca.crt`]: this.#ca,
      [`${pod}.node.key`]: key,
      [`${pod}.node.crt`]: this.#renew(leaf, present[`${pod}.node.crt`]),
      [`${pod}.signing.key`]: present[`${pod}.signing.key`] ?? newKey('signing'),
    };
  }

  #renew(leaf: Leaf, present: string | undefined): string {
    const { lifetime } = this.#settings.certificates;
    const lifetimeMs = Number.parseInt(lifetime, 10) * UNIT_MS[lifetime.at(-1)!]!;
    if (present !== undefined) {
      const certificate = new X509Certificate(present);
      const dnsNames = certificate.subjectAltName?.match(/(?<=DNS:)[^,]+/g) ?? [];
      const fits = dnsNames.join() === leaf.dnsNames.join() && certificate.verify(createPublicKey(this.#authority.key));
      if (fits && isCurrent(certificate, leaf.key, lifetimeMs, this.#now)) return present;
    }
    return signLeaf(this.#authority, leaf, { from: this.#now - BACKDATING_MS, to: this.#now + lifetimeMs });
  }
}

const keyDigest = (key: string): string => sha256(publicKeyInfo(key));
const revocation = (digest: string): string => `none revoked ${digest}\n`;
const revokedIn = (list: Entries): ReadonlySet<string> => new Set(list['api.tokens']?.match(/(?<=^none \S+ )\w+/gm));

function digestsOf({ 'tls.key': key, token }: Entries): readonly string[] {
  return [...(key === undefined ? [] : [keyDigest(key)]), ...(token === undefined ? [] : [sha256(token.trim())])];
}

/**
 * Returns the record of credentials: the nodes' token file, and the digests of the clients' keys. It revokes each key
 * and token that a client had and no longer has, and never takes a revocation back.
 *
 * @param copies The present record, from each place that keeps it. Any of them may be old.
 */
export function accessList(clients: ReadonlyMap<string, Client>, ...copies: readonly Entries[]): Entries {
  const before = new Set(copies.flatMap((copy) => [...revokedIn(copy)]));
  for (const client of clients.values()) client[REPLACE_REVOKED](before);
  const current = new Set([...clients.values()].flatMap(digestsOf));
  const known = copies.flatMap(
    (copy) => `${copy['api.tokens']}\n${copy['client-keys']}`.match(/[0-9a-f]{64}$/gm) ?? [],
  );
  const revoked = [...new Set(known)].filter((digest) => !current.has(digest)).sort();
  const tokens = [...clients].map(([name, { role, token }]) => `${role} ${name} ${sha256(token!.trim())}\n`);
  return {
    'api.tokens': [...tokens, ...revoked.map(revocation)].join('') || '\n',
    // After a rollback, the chart of release 0.4.0 revokes what this lists and no client has.
    'client-keys': [...[...clients.values()].map((client) => keyDigest(client['tls.key']!)), ...revoked].join('\n'),
  };
}

/** Returns the members' Secret without the files of these pods, and with their keys revoked. */
export function withoutMembers(secret: Entries, pods: readonly string[]): Entries {
  const revocations = pods.flatMap((pod) => secret[`${pod}.node.key`] ?? []).map((key) => revocation(keyDigest(key)));
  const kept = Object.entries(secret).filter(([file]) => !pods.some((pod) => file.startsWith(`${pod}.`)));
  return { ...Object.fromEntries(kept), 'api.tokens': [secret['api.tokens'], ...revocations].join('') };
}

/** A certificate is renewed after a third of its lifetime, and when the lifetime is shortened. */
function isCurrent(certificate: X509Certificate, key: string, lifetimeMs: number, now: number): boolean {
  const leftMs = certificate.validToDate.getTime() - now;
  const isInTime = leftMs > (2 * lifetimeMs) / 3 && leftMs <= lifetimeMs + BACKDATING_MS;
  return isInTime && certificate.checkPrivateKey(createPrivateKey(key));
}
